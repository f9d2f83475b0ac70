package jobs

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/jobs/joblog"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/internal/clock/schedule"
	"luavs/internal/files/filewatch"
)

// fakeLoop fires timers in virtual time, and finishes runs when the test says so.
type fakeLoop struct {
	*Set
	t       *testing.T
	queue   schedule.Queue
	running []func(context.Context) func()
	watched map[*Job]bool
	settled bool
	runs    int
}

func withLoop(t *testing.T, f func(*fakeLoop)) {
	synctest.Test(t, func(t *testing.T) {
		l := &fakeLoop{t: t, watched: map[*Job]bool{}, settled: true}
		l.Set = NewSet(Env{
			Policy: "site.lua", JobLog: joblog.New(&history.Log{}), Queue: &l.queue, Log: slog.New(slog.DiscardHandler),
			BackgroundRun: func(run func(context.Context)) {
				l.running = append(l.running, func(ctx context.Context) func() {
					run(ctx)
					return func() {}
				})
			},
			Elections:    &Elections{},
			StopHasTime:  func(time.Duration) bool { return false },
			IsStopping:   func() bool { return false },
			Background:   func(work func(context.Context) func()) { l.running = append(l.running, work) },
			IsStarting:   func() bool { return !l.settled },
			Sync:         func(context.Context) {},
			WatchFiles:   func(j *Job, _ []string) { l.watched[j] = true },
			UnwatchFiles: func(j *Job) { delete(l.watched, j) },
		})
		f(l)
	})
}

// expectRunning lets time pass, and compares how many runs are under way.
func (l *fakeLoop) expectRunning(after time.Duration, want int) {
	l.t.Helper()
	time.Sleep(after)
	l.queue.FireDue(time.Now())
	if len(l.running) != want {
		l.t.Fatalf("%d runs are under way, want %d", len(l.running), want)
	}
}

func (l *fakeLoop) finish() {
	for _, work := range l.running {
		work(l.t.Context())()
	}
	l.running = nil
}

// hourly is a schedule of the wall clock.
type hourly struct{}

func (hourly) Next(after time.Time) time.Time {
	return after.Round(0).Truncate(time.Hour).Add(time.Hour)
}

func (l *fakeLoop) plain() model.Job {
	return model.Job{Name: "report", Schedule: hourly{}, Run: func(context.Context) { l.runs++ }}
}

func (l *fakeLoop) tracking(result error) model.Job {
	j := l.plain()
	j.Tracking = &model.Tracking{ID: "report", Name: "report", When: "hourly", CatchUp: time.Hour, Run: func(context.Context) error { return result }}
	return j
}

func TestRunsDoNotOverlap(t *testing.T) {
	for _, isTracked := range []bool{false, true} {
		withLoop(t, func(l *fakeLoop) {
			decl := l.plain()
			if isTracked {
				decl = l.tracking(nil)
			}
			j := l.Start(decl)
			l.expectRunning(time.Hour-time.Second, 0)
			l.expectRunning(time.Second, 1)
			l.expectRunning(time.Hour, 1)
			l.finish()
			l.expectRunning(time.Hour, 1)
			l.finish()
			l.Stop(j)
			l.expectRunning(time.Hour, 0)
		})
	}
}

func TestFilesThatChangeDuringARunCauseAnother(t *testing.T) {
	withLoop(t, func(l *fakeLoop) {
		decl := l.plain()
		decl.Files = []string{"servers.txt"}
		j := l.Start(decl)
		j.FilesChanged()
		l.expectRunning(0, 1)
		j.FilesChanged()
		l.finish()
		l.expectRunning(filewatch.Quiet, 1)
		l.finish()
		l.StopAll()
		j.FilesChanged()
		l.expectRunning(time.Minute, 0)
		if l.runs != 2 || len(l.watched) > 0 {
			l.t.Errorf("%d runs, and the files of %d jobs are still watched", l.runs, len(l.watched))
		}
	})
}

func TestOnlyTheFirstRunWaitsForTheFirstDecision(t *testing.T) {
	withLoop(t, func(l *fakeLoop) {
		l.settled = false
		l.Start(l.tracking(nil))
		l.expectRunning(time.Hour, 0)
		l.settled = true
		l.expectRunning(startPoll, 1)
		l.finish()
		l.settled = false
		l.expectRunning(time.Hour, 1)
	})
}

func TestAMissedRunWaitsForTheFirstDecision(t *testing.T) {
	withLoop(t, func(l *fakeLoop) {
		l.Start(l.tracking(nil))
		l.expectRunning(time.Hour-time.Minute, 0)
		l.Close()
		l.StopAll()
		time.Sleep(2 * time.Minute)
		l.settled = false
		l.Start(l.tracking(nil))
		l.expectRunning(0, 0)
		l.settled = true
		l.expectRunning(startPoll, 1)
	})
}

func TestAFailureOutlastsAReload(t *testing.T) {
	withLoop(t, func(l *fakeLoop) {
		l.Start(l.tracking(errors.New("disk full")))
		if _, err := l.RunNow("backup", "root"); !errors.Is(err, ErrNotFound) || l.Has("backup") || !l.Has("report") {
			l.t.Errorf("an unknown job: got %v", err)
		}
		result, err := l.RunNow("report", "root")
		if err != nil {
			l.t.Fatal(err)
		}
		if _, err := l.RunNow("report", "root"); err == nil {
			l.t.Error("a second run began during the first")
		}
		l.finish()
		if run := <-result; run.Result != status.JobFailed {
			l.t.Errorf("got %+v", run)
		}
		time.Sleep(time.Second)
		l.StopAll()
		l.Start(l.tracking(nil))
		if got := l.WithProblems(nil, time.Now(), time.Now()); len(got) != 1 || !strings.Contains(got[0].Evidence, "disk full") {
			l.t.Errorf("got %+v", got)
		}
	})
}

func TestAFailedJobIsDescribedByItsName(t *testing.T) {
	job := status.JobStatus{Name: "report"}
	job.Last.Error = "site.lua:25: no disk"
	ofFunction := problem.New(problem.FunctionFailed, "every report at site.lua:25 failed: site.lua:25: no disk")

	if got, want := failureText(job.Name, job.Last, ofFunction), "job report failed: site.lua:25: no disk"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
