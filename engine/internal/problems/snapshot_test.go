package problems

import (
	"testing"
	"time"

	"luavs/engine/model"
)

func TestThereIsNoListBeforeTheFirstSurvey(t *testing.T) {
	var tracker Tracker

	if got := tracker.List(); got != nil {
		t.Errorf("got %+v, want nil", got)
	}
}

func TestAProblemKeepsItsStartTime(t *testing.T) {
	dated := down
	dated.Since = at(1)
	keeper := newKeeper(t)
	tracking := keeper.startProcess()
	tracking.Update(found(dated), at(1))
	withOwnTime := down
	withOwnTime.Since = at(2)
	now := at(100)

	for _, tt := range []struct {
		name    string
		tracker *Tracker
		problem model.Problem
		want    time.Time
	}{
		{"before the first survey", &Tracker{}, down, now},
		{"a new problem", tracking, degraded, now},
		{"a tracked problem", tracking, down, dated.Since},
		{"after a restart", keeper.startProcess(), down, dated.Since},
		{"a problem that knows its start", tracking, withOwnTime, withOwnTime.Since},
	} {
		problems := []model.Problem{tt.problem}

		tt.tracker.Date(problems, now)

		if got := problems[0].Since; !got.Equal(tt.want) {
			t.Errorf("%s: got %v, want %v", tt.name, got, tt.want)
		}
	}
}

func TestTheVersionChangesOnlyIfNotifiersMayHaveNews(t *testing.T) {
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
		{"a problem is undecided", found(down, finding, degraded), true},
		{"a finding affects another virtual server", found(down, spread), true},
		{"a virtual server is starting", starting, true},
		{"the diagnosis is incomplete", diagnosing, true},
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
