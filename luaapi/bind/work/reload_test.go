package work

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/model"
)

// slowHandlers take a minute for each event, and count those that they have completed.
type slowHandlers struct {
	Registry
	completed int
}

func newVersion(grace time.Duration) *slowHandlers {
	h := &slowHandlers{}
	h.Grace, h.Handlers = &grace, h
	return h
}

func (h *slowHandlers) Describe(Lane, model.Event) model.Work { return Unlisted() }
func (h *slowHandlers) WarnOfWait(model.Event)                {}

func (h *slowHandlers) Handle(ctx context.Context, _ Lane, _ model.Event) {
	ctx, item := h.Begin(ctx, Run{IsReserved: true}, model.Work{Kind: model.WorkHandler})
	defer item.End()
	select {
	case <-time.After(time.Minute):
		h.completed++
	case <-ctx.Done():
	}
}

func TestTheEventOfAVIPIsCompletedOnceOrReportedAsDropped(t *testing.T) {
	type outcome struct {
		byOld, byNext int
		isDropped     bool
	}
	for grace, want := range map[time.Duration]outcome{0: {isDropped: true}, time.Second: {byNext: 1}, time.Hour: {byOld: 1}} {
		synctest.Test(t, func(t *testing.T) {
			old, next := newVersion(grace), newVersion(grace)
			old.Enqueue(Lane{VIP: "web"}, model.Event{})

			old.Replace(&next.Registry)
			time.Sleep(time.Hour)
			synctest.Wait()

			if got := (outcome{old.completed, next.completed, old.HasDropped("web")}); got != want {
				t.Errorf("with a grace of %v: got %+v, want %+v", grace, got, want)
			}
		})
	}
}

func TestOnlyAReservedRunBeginsAfterAReload(t *testing.T) {
	old, next := newVersion(time.Hour), newVersion(time.Hour)
	defer next.Close()
	old.Reserve()
	old.Replace(&next.Registry)

	old.Begin(t.Context(), Run{IsReserved: true}, model.Work{Kind: model.WorkJob, Name: "due"})
	late, _ := old.Begin(t.Context(), Run{}, model.Work{Kind: model.WorkHandler, Name: "late"})

	expectNames(t, &next.Registry, "due")
	if late.Err() == nil {
		t.Error("the run without a reservation is not cancelled")
	}
}

func TestJobsOfTwoVersionsNeverHaveTheSameName(t *testing.T) {
	old, next := newVersion(time.Hour), newVersion(time.Hour)
	defer next.Close()
	job := model.Work{Kind: model.WorkJob, Name: "web.lua:3"}
	old.Begin(t.Context(), Run{}, job)
	old.Replace(&next.Registry)

	next.Begin(t.Context(), Run{}, job)

	expectNames(t, &next.Registry, "web.lua:3", "web.lua:3#2")
}
