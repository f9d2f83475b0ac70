package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"luavs/checks"
	"luavs/cmd/luavs/internal/poll"
	"luavs/cmd/luavs/internal/terminal"
	"luavs/engine"
	"luavs/engine/admin"
	"luavs/engine/outlook"
)

// pollEvery is how often --wait reads the status.
const pollEvery = 500 * time.Millisecond

// A serverGoal says why a server has not reached a state yet; empty: it has. An error ends the wait.
type serverGoal func(engine.ServiceStatus, engine.ServerStatus) (pending string, err error)

// waitRemoved waits until a drained server is out of the IPVS table, or ctx ends.
func waitRemoved(ctx context.Context, client *admin.Client, o engine.Ordered) error {
	return waitForServer(ctx, client, o, outOfTable)
}

// waitInRotation waits until a resumed server gets clients, or ctx ends. The engine keeps such a server out
// until checks that began after the resume have passed. The error says what keeps it out.
func waitInRotation(ctx context.Context, client *admin.Client, o engine.Ordered) error {
	return waitForServer(ctx, client, o, inRotation)
}

// waitForServer polls the status until a server reaches a goal. It reads the status once even if ctx has
// ended, so that its error always says what is missing.
func waitForServer(ctx context.Context, client *admin.Client, o engine.Ordered, goal serverGoal) error {
	pending := ""
	reading := context.WithoutCancel(ctx)
	err := poll.Until(ctx, pollEvery, func() (bool, error) {
		latest, err := pollServer(reading, client, o, goal)
		reading = ctx
		if err == nil {
			pending = latest
		}
		return pending == "", err
	})
	if err != nil && pending != "" && ctx.Err() != nil {
		return stoppedWaiting(ctx, o, pending)
	}
	return err
}

func stoppedWaiting(ctx context.Context, o engine.Ordered, pending string) error {
	what := "stopped waiting"
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		what = "timed out"
	}
	return fmt.Errorf("%s in %s: %s; %s", o.Server, o.Service, what, terminal.Line(pending))
}

// lostStatus tells a failed wait from a refused command, which would otherwise have the same error.
func lostStatus(o engine.Ordered, err error) error {
	return fmt.Errorf("%s in %s: stopped waiting: %w", o.Server, o.Service, err)
}

func pollServer(ctx context.Context, client *admin.Client, o engine.Ordered, goal serverGoal) (pending string, err error) {
	status, err := client.StatusOf(ctx, outlook.Query{Find: o.Service})
	if err != nil {
		return "", lostStatus(o, err)
	}
	pending, err = goal.check(status, o)
	if err != nil {
		return "", fmt.Errorf("%s in %s: %w", o.Server, o.Service, err)
	}
	return pending, nil
}

// areSettled reports whether the daemon responds, and has made a decision for the virtual server of each server.
func areSettled(ctx context.Context, client *admin.Client, servers []engine.Ordered) bool {
	status, err := client.Status(ctx)
	if err != nil {
		return false
	}
	settled := map[string]bool{}
	for _, p := range status.Policies {
		for _, s := range p.Services {
			settled[s.Service] = s.Settled
		}
	}
	return !slices.ContainsFunc(servers, func(o engine.Ordered) bool { return !settled[o.Service] })
}

// check applies the goal to a server in a status. A missing server is the zero one, because a source may
// drop a server while it restarts.
func (goal serverGoal) check(status engine.Status, o engine.Ordered) (pending string, err error) {
	for _, p := range status.Policies {
		for _, s := range p.Services {
			at := slices.IndexFunc(s.Servers, func(srv engine.ServerStatus) bool { return srv.Addr == o.Server })
			if s.Service == o.Service && at >= 0 {
				return goal(s, s.Servers[at])
			}
		}
	}
	return goal(engine.ServiceStatus{}, engine.ServerStatus{})
}

// outOfTable is the goal of a drain or maintenance.
func outOfTable(_ engine.ServiceStatus, srv engine.ServerStatus) (pending string, err error) {
	switch {
	case srv.Mark == nil:
		return "", errors.New("it was resumed, or removed from the policy")
	case srv.Mark.Out.IsZero():
		return "the removal continues, with " + count(int(srv.Active), "active connection"), nil
	}
	return "", nil
}

// inRotation is the goal of a resume.
func inRotation(s engine.ServiceStatus, srv engine.ServerStatus) (pending string, err error) {
	isServing := func(m engine.MemberStatus) bool { return m.Addr == srv.Addr && m.Weight > 0 }
	switch {
	case srv.Addr == "":
		return "it is no longer a server of this virtual server", nil
	case srv.Mark != nil:
		return "", errors.New("it is kept out by " + describeOwners(srv))
	case srv.State == engine.StateUnknown:
		return unconfirmed(srv), nil
	case srv.State != engine.StateUp, srv.Suspect != nil:
		return "it is " + srv.StateText() + ": " + srv.StateReason(), nil
	case s.Monitor:
		return "", nil
	case srv.Standby:
		return "it is up, but the policy gives it no clients", nil
	case !slices.ContainsFunc(s.Members, isServing):
		return "it is up, but has no weight in the IPVS table", nil
	case slices.ContainsFunc(s.Differs, func(change string) bool { return slices.Contains(strings.Fields(change), srv.Addr) }):
		return "it is up, but the kernel has rejected the change: " + s.Problem, nil
	}
	return "", nil
}

// unconfirmed says why a server is neither up nor down. A check may have failed, but not yet often enough.
func unconfirmed(srv engine.ServerStatus) string {
	for _, c := range srv.Checks {
		if c.Runs > 0 && c.Outcome != checks.Pass.String() {
			return "its health check has not passed: " + c.Reason
		}
	}
	return "its health checks have no new result yet"
}
