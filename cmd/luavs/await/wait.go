// Package await waits until servers have drained or recovered, for --wait and luavs roll. Each look reads the status
// once for all of them, so time and memory grow linearly with their number.
package await

import (
	"context"
	"errors"
	"fmt"
	"time"

	"luavs/cmd/luavs/api"
	"luavs/cmd/luavs/terminal"
	"luavs/engine/status"
)

// pollEvery is how often a wait reads the status.
const pollEvery = 500 * time.Millisecond

// A Wait says how to wait for servers.
type Wait struct {
	Read    func(context.Context) (Reading, error)
	Goal    Goal
	Reached func(Server) // is called once for each server that reaches the goal; may be nil
	Daemon  api.Reconnector
}

// Failures say for some servers why they have not reached the goal.
type Failures map[status.ServerKey]error

// Of returns the failures of some servers as one error, or nil.
func (f Failures) Of(servers []status.ServerKey) error {
	var all []error
	for _, k := range servers {
		all = append(all, f[k])
	}
	return errors.Join(all...)
}

// For waits until each server has reached the goal or cannot, or ctx ends. It outlasts a restart of the daemon.
func (w Wait) For(ctx context.Context, servers []status.ServerKey) (failures Failures) {
	_ = w.Daemon.Persist(ctx, func() error { // its error is among the failures
		failures = w.poll(ctx, servers)
		var unfinished []status.ServerKey
		for _, k := range servers {
			if failures[k] != nil {
				unfinished = append(unfinished, k)
			}
		}
		servers = unfinished
		return failures.Of(servers)
	})
	return failures
}

// poll is For without retries. It reads the status once even if ctx has ended, so that it always says what is missing.
func (w Wait) poll(ctx context.Context, servers []status.ServerKey) Failures {
	failures, missing := Failures{}, map[status.ServerKey]string{}
	reading := context.WithoutCancel(ctx)
	err := api.PollUntil(ctx, pollEvery, func() (bool, error) {
		now, err := w.Read(reading)
		reading = ctx
		if err != nil {
			return false, err
		}
		var pending []status.ServerKey
		for _, k := range servers {
			switch what, err := w.Goal(now.server(k)); {
			case err != nil:
				failures[k] = fmt.Errorf("%v: %w", k, err)
			case what != "":
				pending, missing[k] = append(pending, k), what
			case w.Reached != nil:
				w.Reached(now.server(k))
			}
		}
		servers = pending
		return len(servers) == 0, nil
	})
	for _, k := range servers {
		failures[k] = stopped(ctx, k, missing[k], err)
	}
	return failures
}

// A Timeout is the failure of a server that has not reached its goal in time.
type Timeout struct {
	status.ServerKey
	Pending string // the last result of the [Goal]
}

func (t Timeout) Error() string { return fmt.Sprintf("%v: timed out; %s", t.ServerKey, t.Pending) }

// stopped tells a failed wait from a refused command, which would otherwise have the same error.
func stopped(ctx context.Context, k status.ServerKey, missing string, err error) error {
	switch {
	case missing == "" || ctx.Err() == nil:
		return fmt.Errorf("%v: stopped waiting: %w", k, err)
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return Timeout{k, terminal.Line(missing)}
	}
	return fmt.Errorf("%v: stopped waiting; %s", k, terminal.Line(missing))
}
