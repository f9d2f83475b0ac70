package jobs

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/problem"
)

func TestOnlyTheFailureOfItsOwnFunctionBecomesTheProblemOfAJob(t *testing.T) {
	tests := []struct {
		name problem.Name
		part string
		want problem.Name
	}{
		{problem.FunctionFailed, "report", problem.JobFailed},
		{problem.FunctionFailed, "backup", problem.FunctionFailed},
		{problem.TrackFailed, "report", problem.TrackFailed},
	}
	withLoop(t, func(l *fakeLoop) {
		l.Start(l.tracking(nil))
		for _, tt := range tests {
			ofConfig := []problem.Problem{problem.New(tt.name, "disk full").About(tt.part)}

			got := l.WithProblems(ofConfig, time.Now(), time.Now())

			if len(got) != 1 || got[0].Name != tt.want {
				l.t.Errorf("%s of %s: got %+v, want one %s", tt.name, tt.part, got, tt.want)
			}
		}
	})
}

func TestJobsStillRunOnTimeAfterTheClockWasSet(t *testing.T) {
	withLoop(t, func(l *fakeLoop) {
		l.Start(l.plain())
		l.Start(l.tracking(nil))

		l.ClockSet(time.Now())

		l.expectRunning(time.Hour-time.Second, 0)
		l.expectRunning(time.Second, 2)
	})
}

// Jobs that one line creates in a loop have the same name as functions, so the config has at most one problem for all
// of them, and none after one of them has succeeded.
func TestJobsOfOneLineFailSeparately(t *testing.T) {
	withLoop(t, func(l *fakeLoop) {
		activated := time.Now()
		for name, result := range map[string]error{"report": nil, "report#2": errors.New("disk full")} {
			job := l.tracking(result)
			job.Tracking.ID, job.Tracking.Name = name, name
			l.Start(job)
		}
		l.expectRunning(time.Hour, 2)
		l.finish()

		ofFunction := problem.New(problem.FunctionFailed, "disk full").About("report")
		for _, ofConfig := range [][]problem.Problem{nil, {ofFunction}} {
			got := l.WithProblems(ofConfig, activated, time.Now())

			if len(got) != 1 || got[0].Part != "report#2" || got[0].Evidence != "job report#2 failed: disk full" {
				l.t.Errorf("with %d problems of the config: got %+v, want only that of report#2", len(ofConfig), got)
			}
		}
	})
}

func TestAReloadJustAsARunBeginsLeavesAWarning(t *testing.T) {
	withLoop(t, func(l *fakeLoop) {
		l.Start(l.tracking(model.ErrJobInterrupted))
		l.expectRunning(time.Hour, 1)
		reloaded, cancel := context.WithCancel(l.t.Context())
		cancel()

		l.running[0](reloaded)

		got := l.WithProblems(nil, time.Now(), time.Now())
		if len(got) != 1 || !strings.Contains(got[0].Evidence, "job report did not run") {
			l.t.Errorf("got %+v, want a warning", got)
		}
	})
}
