package window

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/internal/clock/schedule"
)

var (
	noon     = time.Date(2026, 6, 1, 12, 0, 0, 0, time.UTC)
	patching = model.Window{Name: "patching", Starts: schedule.Once(noon), Duration: time.Hour, Maintenance: []string{"web1"}}
)

// fakeLoop runs background work when the test says so.
type fakeLoop struct {
	queue   schedule.Queue
	waiting []func(context.Context) func()
	changes int
}

func (l *fakeLoop) newSet() *Set {
	return &Set{Env: Env{
		Queue: &l.queue, Log: slog.New(slog.DiscardHandler), Changed: func() { l.changes++ },
		Background: func(work func(context.Context) func()) { l.waiting = append(l.waiting, work) },
	}}
}

func (l *fakeLoop) runBackground(ctx context.Context) {
	for len(l.waiting) > 0 {
		work := l.waiting[0]
		l.waiting = l.waiting[1:]
		work(ctx)()
	}
}

func TestTheLoopHearsOnlyOfChanges(t *testing.T) {
	var l fakeLoop
	s := l.newSet()
	s.Declare([]*model.Window{&patching}, noon.Add(-time.Hour))
	for _, step := range []struct {
		at              time.Duration
		active, changes int
	}{{-time.Second, 0, 1}, {0, 1, 2}, {time.Hour - time.Second, 1, 2}, {time.Hour, 0, 3}, {time.Minute, 1, 4}} {
		now := noon.Add(step.at)
		s.Update(now)
		if len(s.Maintenance()) != step.active || len(MaintenanceAt([]*model.Window{&patching}, now)) != step.active || l.changes != step.changes {
			t.Errorf("%+v: %d are active after %d changes", step, len(s.Maintenance()), l.changes)
		}
		if l.queue.Len() != 1 {
			t.Errorf("%+v: %d updates are scheduled, want one", step, l.queue.Len())
		}
	}
}

func TestAnOutdatedCallIsCancelledAndRepeated(t *testing.T) {
	var l fakeLoop
	var calls []string
	w := patching
	w.Follow = func(ctx context.Context, active bool) { calls = append(calls, fmt.Sprint(active, " ", ctx.Err())) }
	s := l.newSet()
	s.Declare([]*model.Window{&w}, noon)
	s.Update(noon.Add(time.Hour))
	if len(l.waiting) != 1 {
		t.Errorf("%d calls overlap", len(l.waiting))
	}
	l.runBackground(t.Context())
	if want := []string{"true context canceled", "false <nil>"}; !slices.Equal(calls, want) {
		t.Errorf("got %q, want %q", calls, want)
	}
}

func TestMarks(t *testing.T) {
	inShop := patching
	inShop.Services = []string{"shop"}
	own := model.AdminState{Kind: model.AdminMaintenance, Owner: patching.Owner(), By: "window patching", Why: "scheduled maintenance", Since: noon}
	older, gone := own, own
	older.Since, gone.Owner = noon.Add(-time.Hour), model.OwnerWindow.Named("deleted")
	operator := model.AdminState{Kind: model.AdminDrain, Owner: model.OwnerOperator}
	for _, tt := range []struct {
		name, server string
		active       Maintenance
		before, want model.AdminStateSet
	}{
		{"it begins", "web1", Maintenance{&patching}, nil, model.AdminStateSet{own}},
		{"behind an operator's", "web1", Maintenance{&patching}, model.AdminStateSet{operator}, model.AdminStateSet{operator, own}},
		{"it continues", "web1", Maintenance{&patching}, model.AdminStateSet{older}, model.AdminStateSet{older}},
		{"it ends", "web1", nil, model.AdminStateSet{operator, own}, model.AdminStateSet{operator}},
		{"its window is deleted", "web1", Maintenance{&patching}, model.AdminStateSet{gone}, model.AdminStateSet{own}},
		{"another server", "web2", Maintenance{&patching}, nil, nil},
		{"another service", "web1", Maintenance{&inShop}, nil, nil},
	} {
		subject := history.Subject{Service: "tcp 10.0.0.1:80", Name: "blog", Server: tt.server, Addr: "192.168.0.1:80"}
		if got := tt.active.AdminStates(subject, tt.before, noon); !slices.Equal(got, tt.want) {
			t.Errorf("%s: got %+v, want %+v", tt.name, got, tt.want)
		}
	}
}
