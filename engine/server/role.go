package server

import (
	"luavs/checks"
	"luavs/engine/health"
	"luavs/engine/model"
)

// updateRole finds out whether the server is down only because it is a standby, and reports whether that has changed.
// A result that is not a failure changes nothing: a standby that is promoted has not failed while it rises.
func (srv *Server) updateRole() (changed bool) {
	was := srv.otherRole
	standbys, failures := srv.countFailures()
	switch {
	case srv.health != health.StateDown, failures > standbys:
		srv.otherRole = false
	case standbys > 0:
		srv.otherRole = true
	}
	return srv.otherRole != was
}

// countFailures counts the checks that are down and have failed their last run, and those of them that found a
// standby. A Combiner that finds one outranks them.
func (srv *Server) countFailures() (standbys, failures int) {
	if srv.combined != nil && srv.combined.result.Standby {
		return 1, 1
	}
	for _, m := range srv.checks {
		r := m.Result()
		explainsRegistry := r.Standby && srv.FailsInRegistry() // the registry has confirmed it, so fall does not matter
		if m.State() != health.StateDown && !explainsRegistry {
			continue
		}
		if r.Outcome == checks.Fail {
			failures++
		}
		if r.Standby {
			standbys++
		}
	}
	return standbys, failures
}

// HasOtherRole reports whether its checks fail only because it is a healthy standby.
func (srv *Server) HasOtherRole() bool { return srv.otherRole }

func (srv *Server) whyDown() model.DownReason {
	switch {
	case srv.otherRole:
		return model.OtherRole
	case srv.failed:
		return model.CheckFailed
	}
	return model.NotYetUp
}
