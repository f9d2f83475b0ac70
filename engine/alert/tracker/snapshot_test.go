package tracker

import (
	"testing"
	"time"

	"luavs/engine/model/problem"
)

func TestThereIsNoListBeforeTheFirstSurvey(t *testing.T) {
	var tracker Tracker

	if got := tracker.List(); got != nil {
		t.Errorf("got %+v, want nil", got)
	}
}

// downSince returns the problem down with a start time.
func downSince(start time.Time) problem.Problem {
	p := down
	p.Since = start
	return p
}

// expectDate has a tracker date a problem at the time now, and compares the start time that the problem gets.
func expectDate(t *testing.T, tracker *Tracker, p problem.Problem, now, want time.Time) {
	t.Helper()
	problems := []problem.Problem{p}

	tracker.Date(problems, now)

	if got := problems[0].Since; !got.Equal(want) {
		t.Errorf("got the start time %v, want %v", got, want)
	}
}

func TestAProblemStartsNowBeforeTheFirstSurvey(t *testing.T) {
	now := at(100)

	expectDate(t, &Tracker{}, down, now, now)
}

func TestAProblemGetsItsOwnStartTimeOrElseTheTrackedOneOrElseNow(t *testing.T) {
	tracked, own, now := at(1), at(2), at(100)
	for _, tt := range []struct {
		name    string
		problem problem.Problem
		want    time.Time
	}{
		{"a problem that knows its start", downSince(own), own},
		{"a tracked problem", down, tracked},
		{"a new problem", degraded, now},
	} {
		t.Run(tt.name, func(t *testing.T) {
			tracker := warmTracker()
			tracker.Update(found(downSince(tracked)), tracked)

			expectDate(t, tracker, tt.problem, now, tt.want)
		})
	}
}

func TestAProblemKeepsItsStartTimeAcrossARestart(t *testing.T) {
	start, now := at(1), at(100)
	saver := newSaver(t)
	saver.newTracker().Update(found(downSince(start)), start)

	restarted := saver.newTracker()

	expectDate(t, restarted, down, now, start)
}

func TestTheVersionChangesExactlyWhenNotifiersMayHaveNews(t *testing.T) {
	reworded := down
	reworded.Evidence = "connection refused"
	spread := finding
	spread.Services = []string{"shop", "blog"}
	starting := found(down, finding)
	starting.Starting = map[string]bool{shopKey: true}
	diagnosing := found(down, finding)
	diagnosing.Diagnosing = true

	for _, tt := range []struct {
		name       string
		next       Survey
		wantChange bool
	}{
		{"the same problems in another order", found(finding, down), false},
		{"other evidence", found(reworded, finding), false},
		{"a problem begins", found(down, finding, isolated), true},
		{"a problem ends", found(finding), true},
		{"a finding affects another virtual server", found(down, spread), true},
		{"a virtual server is starting", starting, true},
		{"the diagnosis is incomplete", diagnosing, true},

		// Unlike isolated, degraded is reported only once it has lasted for some seconds. Until then it is undecided.
		{"a problem is undecided", found(down, finding, degraded), true},
	} {
		tracker := warmTracker()
		tracker.Update(found(down, finding), at(0))
		before := tracker.List().Version

		tracker.Update(tt.next, at(1))

		if got := tracker.List().Version != before; got != tt.wantChange {
			t.Errorf("%s: the version has changed: %v, want %v", tt.name, got, tt.wantChange)
		}
	}
}
