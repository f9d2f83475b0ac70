// Package window tracks which windows of a policy are active, and derives the admin states that they put on servers.
//
// That depends on the wall clock and on pauses alone, so nothing is saved here. A [Set] belongs to the loop of its
// policy, which alone calls it.
package window

import (
	"context"
	"log/slog"
	"time"

	"luavs/engine/jobs"
	"luavs/engine/model"
	"luavs/engine/status"
	"luavs/internal/clock/schedule"
)

// recheck is the longest time between two readings of the wall clock. Timers notify the monotonic
// clock, and small steps of the wall clock, which the stall detector ignores, add up.
const recheck = time.Minute

// Env is what a [Set] needs of its loop.
type Env struct {
	Queue *schedule.Queue
	Log   *slog.Logger

	// Background runs work in a goroutine of its own, and then what it returns in the loop.
	Background func(work func(ctx context.Context) (done func()))

	Changed func() // other windows may be active now
}

// A Set has the windows of a policy.
type Set struct {
	Env
	all []*window
	due schedule.Func
}

// window is a [model.Window] with its state.
type window struct {
	*model.Window
	active bool
	cancel context.CancelCauseFunc // ends the running call of Follow; nil: there is none
}

// Declare replaces the windows.
func (s *Set) Declare(decls []*model.Window, now time.Time) {
	s.all = nil
	for _, decl := range decls {
		w := &window{Window: decl, active: decl.IsActive(now)}
		s.all = append(s.all, w)
		s.notify(w)
	}
	s.due.Run = s.Update
	s.Update(now)
	s.Changed()
}

// Update brings the windows up to date with the wall clock, and schedules the next update.
func (s *Set) Update(now time.Time) {
	if len(s.all) == 0 {
		return
	}
	due, changed := now.Add(recheck), false
	for _, w := range s.all {
		active, next := w.At(now)
		due = schedule.Earliest(schedule.Monotonic(next, now), due)
		if active != w.active {
			w.active, changed = active, true
			s.Log.Info("window changed", "window", w.Name, "active", active)
			s.notify(w)
		}
	}
	s.Queue.Schedule(&s.due, due)
	if changed {
		s.Changed()
	}
}

// notify calls Follow with the present state. If a call is running, it is cancelled and returns first.
func (s *Set) notify(w *window) {
	if w.Follow == nil {
		return
	}
	if w.cancel != nil {
		w.cancel(model.ErrWindowChanged)
		return
	}
	call, cancel := context.WithCancelCause(context.Background())
	w.cancel = cancel
	active := w.active
	s.Background(func(policy context.Context) func() {
		defer context.AfterFunc(policy, func() { cancel(nil) })()
		w.Follow(call, active)
		return func() {
			outdated := call.Err() != nil
			cancel(nil)
			w.cancel = nil
			if outdated && policy.Err() == nil {
				s.notify(w)
			}
		}
	})
}

// Maintenance returns the active windows that keep servers out.
func (s *Set) Maintenance() (m Maintenance) {
	for _, w := range s.all {
		keepsServersOut := w.Close || len(w.Maintenance) > 0
		if w.active && keepsServersOut {
			m = append(m, w.Window)
		}
	}
	return m
}

// PauseTargets returns the windows in the order of their declarations.
func (s *Set) PauseTargets(policy string) (all []jobs.PauseTarget) {
	for _, w := range s.all {
		all = append(all, jobs.PauseTarget{Policy: policy, Kind: model.PauseWindow, Name: w.Name, Switch: w.Pause})
	}
	return all
}

// Statuses returns the state of each window.
func (s *Set) Statuses(policy string, now time.Time) (all []status.WindowStatus) {
	for _, w := range s.all {
		one := status.WindowStatus{Policy: policy, Name: w.Name, Next: w.Starts.Next(now)}
		if active, end := w.At(now); active {
			one.Until = end
		}
		all = append(all, one)
	}
	return all
}
