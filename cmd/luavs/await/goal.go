package await

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"luavs/checks/check"
	"luavs/cmd/luavs/terminal"
	"luavs/engine/model"
	"luavs/internal/textfmt"
)

// A Goal says why a server has not reached a state yet; empty: it has. An error ends the wait for that server.
type Goal func(Server) (pending string, err error)

// ErrDrainUnknown matches the error of [RemovedEverywhere] and [ClosedEverywhere] if a director cannot be asked.
var ErrDrainUnknown = errors.New("cannot know whether all directors have drained it")

// Removed is the goal of a drain or maintenance: the server is out of the table of each reachable director that may get
// its clients.
func Removed(s Server) (pending string, err error) { return whereReachable(ownRemoval, s) }

// RemovedHere is [Removed] for this director as if it were alone, so its connections count even on a backup.
func RemovedHere(s Server) (pending string, err error) {
	if s.IsListed() {
		alone := *s.ServerStatus
		alone.ClusterDrain = nil
		s.ServerStatus = &alone
	}
	return ownRemoval(s)
}

// ownRemoval is the part of [Removed] that this director has to do.
func ownRemoval(s Server) (pending string, err error) {
	switch {
	case !s.IsListed() || s.AdminState == nil:
		return "", errors.New("it was resumed, or removed from the policy")
	case !s.AdminState.Out.IsZero():
		return "", nil
	case s.Repairing:
		return "a remedy is still repairing it", nil
	case s.ClusterDrain != nil && s.ClusterDrain.IsElsewhere:
		return "", nil
	case s.AdminState.Sessions && s.Sessions > 0:
		return fmt.Sprintf("the removal continues while it has sticky clients (%d)", s.Sessions), nil
	}
	return "the removal continues, with " + textfmt.Count(int(s.Active), "active connection"), nil
}

// whereReachable extends the goal of a drain on this director to the others that it can reach.
func whereReachable(here Goal, s Server) (pending string, err error) {
	pending, err = here(s)
	if err != nil || pending != "" || s.ClusterDrain == nil {
		return pending, err
	}
	others := slices.DeleteFunc(slices.Clone(s.ClusterDrain.Pending), func(name string) bool { return name == s.director })
	if len(others) > 0 {
		return "the removal continues on " + strings.Join(others, ", "), nil
	}
	return "", nil
}

// RemovedEverywhere is [Removed], but fails as soon as a director cannot be asked.
func RemovedEverywhere(s Server) (pending string, err error) { return everywhere(ownRemoval, s) }

// everywhere extends the goal of a drain on this director to all directors.
func everywhere(here Goal, s Server) (pending string, err error) {
	pending, err = here(s)
	if err != nil || !s.InCluster {
		return pending, err
	}
	switch progress := s.ClusterDrain; {
	case s.Removed:
		return "", fmt.Errorf("%w: it has been removed from the virtual server; use --wait on each director", ErrDrainUnknown)
	case progress == nil:
		return "", fmt.Errorf("%w: the daemon does not report its progress", ErrDrainUnknown)
	case len(progress.Unknown) > 0:
		return "", fmt.Errorf("%w: %s", ErrDrainUnknown, terminal.Line(strings.Join(progress.Unknown, "; ")))
	case len(progress.Pending) > 0:
		return "the removal continues on " + strings.Join(progress.Pending, ", "), nil
	}
	return pending, nil
}

// InRotation is the goal of a resume. The engine keeps a resumed server out until new checks have passed.
func InRotation(s Server) (pending string, err error) {
	switch {
	case s.mayReturn:
		return "its source does not list it", nil
	case !s.IsListed():
		return "", errors.New("it is no longer a server of this virtual server")
	case s.AdminState != nil:
		return "", errors.New("it is kept out by " + DescribeOwners(*s.ServerStatus))
	case s.State == model.StateUnknown:
		return unconfirmed(s), nil
	case s.State != model.StateUp, s.Suspect != nil:
		return "it is " + s.StateText() + ": " + s.StateReason(), nil
	case s.Serving, s.Service.Monitor:
		return "", nil
	case s.Standby:
		return "it is up, but the policy gives it no clients", nil
	case len(s.Service.Differs) > 0:
		return "it is up, but the data plane has rejected the change: " + s.Service.Problem, nil
	}
	return "it is up, but has no weight in the IPVS table", nil
}

// unconfirmed says why a server is neither up nor down. A check may have failed, but not yet often enough.
func unconfirmed(s Server) string {
	for _, c := range s.Checks {
		if c.Runs > 0 && c.Outcome != check.Pass.String() {
			return "its health check has not passed: " + c.Reason
		}
	}
	return "its health checks have no new result yet"
}
