package work

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/model"
)

func expectNames(t *testing.T, registry *Registry, want ...string) {
	t.Helper()
	var got []string
	for _, work := range registry.List() {
		got = append(got, work.Name)
	}
	if !slices.Equal(got, want) {
		t.Errorf("got the list %q, want %q", got, want)
	}
}

func TestRunningWorkIsListedBeforePendingWorkAndOnlyJobsHaveNoNumber(t *testing.T) {
	var registry Registry
	registry.Expect(Parent{}, model.Work{Kind: model.WorkAfter, Name: "timer"}, func() {})
	registry.Start(t.Context(), model.Work{Kind: model.WorkTask, Name: "task"})
	registry.Start(t.Context(), model.Work{Kind: model.WorkJob, Name: "backup"})

	expectNames(t, &registry, "task#2", "backup", "timer#1")
}

func TestCancelledWorkKnowsWhoCancelledIt(t *testing.T) {
	var registry Registry
	ctx, _ := registry.Start(t.Context(), model.Work{Kind: model.WorkJob, Name: "backup"})

	if err := registry.Cancel("backup", "root"); err != nil {
		t.Fatal(err)
	}

	if got, want := context.Cause(ctx), (Cancelled{By: "root"}); got != want {
		t.Errorf("got the cause %v, want %v", got, want)
	}
}

func TestWorkThatHasEndedCannotBeCancelled(t *testing.T) {
	var registry Registry
	_, item := registry.Start(t.Context(), model.Work{Kind: model.WorkJob, Name: "backup"})
	item.End()

	err := registry.Cancel("backup", "root")

	if !errors.Is(err, model.ErrWorkEnded) {
		t.Errorf("got %v, want %v", err, model.ErrWorkEnded)
	}
}

func TestOnlyAnOperatorDropsPendingWork(t *testing.T) {
	var registry Registry
	var dropped []string
	started := registry.Expect(Parent{}, model.Work{Kind: model.WorkAfter, Name: "started"}, func() { dropped = append(dropped, "started") })
	registry.Expect(Parent{}, model.Work{Kind: model.WorkAfter, Name: "cancelled"}, func() { dropped = append(dropped, "cancelled") })

	started.End()
	if err := registry.Cancel("cancelled#2", "root"); err != nil {
		t.Fatal(err)
	}

	if want := []string{"cancelled"}; !slices.Equal(dropped, want) {
		t.Errorf("got the drops %q, want %q", dropped, want)
	}
}

func TestAClosedRegistryStillListsTheWorkThatAReloadCancelled(t *testing.T) {
	var registry Registry
	_, item := registry.Start(t.Context(), model.Work{Kind: model.WorkJob, Name: "backup"})

	registry.Close()
	item.End()

	expectNames(t, &registry, "backup")
}

func TestWorkRemembersTheServersThatItStillKeepsOut(t *testing.T) {
	var registry Registry
	ctx, item := registry.Start(t.Context(), model.Work{Kind: model.WorkJob})

	NoteServer(ctx, "web1", true)
	NoteServer(ctx, "web2", true)
	NoteServer(ctx, "web2", true)
	NoteServer(ctx, "web1", false)

	if got, want := item.End().KeepsOut, []string{"web2"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestHowLongWorkDelaysAReload(t *testing.T) {
	tests := []struct {
		name     string
		kind     model.WorkKind
		deadline time.Duration
		want     time.Duration
	}{
		{"a job until the deadline", model.WorkJob, time.Hour, time.Hour},
		{"a remedy until the deadline", model.WorkRemedy, time.Hour, time.Hour},
		{"a handler for a minute", model.WorkHandler, time.Hour, time.Minute},
		{"a handler until an earlier deadline", model.WorkHandler, 10 * time.Second, 10 * time.Second},
		{"a task never", model.WorkTask, time.Hour, 0},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var registry Registry
				start := time.Now()
				registry.Start(t.Context(), model.Work{Kind: test.kind})

				registry.DelayReload(start.Add(test.deadline))
				for registry.DelaysReload() {
					time.Sleep(time.Second) // The clock is virtual.
				}

				if got := time.Since(start); got != test.want {
					t.Errorf("got a delay of %v, want %v", got, test.want)
				}
			})
		})
	}
}

func TestPendingAndLaterWorkDoesNotDelayAReload(t *testing.T) {
	var registry Registry
	registry.Expect(Parent{}, model.Work{Kind: model.WorkAfter}, func() {})

	registry.DelayReload(time.Now().Add(time.Hour))
	registry.Start(t.Context(), model.Work{Kind: model.WorkJob})

	if registry.DelaysReload() {
		t.Error("the reload is delayed, want no delay")
	}
}
