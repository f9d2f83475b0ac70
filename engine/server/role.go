package server

import (
	"luavs/checks"
	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/engine/monitor"
)

// noExcuse is the excuse of a server that is not down, or not only because of its role or its primary.
const noExcuse model.DownReason = 0

// updateRole finds out whether the server is down only because it is a standby or has lost its primary, and reports
// whether that has changed. A result that is not a failure changes nothing: a standby that is promoted has not failed
// while it rises.
func (srv *Server) updateRole() (changed bool) {
	before := srv.excuse
	switch found := srv.findings(); {
	case srv.health != health.StateDown, found.failure:
		srv.excuse = noExcuse
	case found.orphan:
		srv.excuse = model.NoPrimary
	case found.standby:
		srv.excuse = model.OtherRole
	case srv.FailsInRegistry() && srv.FailsOnlyInRegistry(): // it has the right role by now
		srv.excuse = noExcuse
	}
	return srv.excuse != before
}

// findings are the kinds of failed results that the checks of a server have.
type findings struct{ standby, orphan, failure bool }

// findings returns what the checks that are down have found in their last run. A Combiner that finds a standby or an
// orphan outranks them.
func (srv *Server) findings() (found findings) {
	if c := srv.combined; c != nil && (c.result.Standby || c.result.Orphan) {
		return findings{standby: c.result.Standby, orphan: c.result.Orphan}
	}
	for _, m := range srv.checks {
		if !srv.isDownBy(m) {
			continue
		}
		switch r := m.Result(); {
		case r.Orphan:
			found.orphan = true
		case r.Standby:
			found.standby = true
		case r.Outcome == checks.Fail:
			found.failure = true
		}
	}
	return found
}

// isDownBy reports whether the last result of a check explains why the server is down. If the registry has confirmed
// that of a standby or an orphan, fall does not matter.
func (srv *Server) isDownBy(m *monitor.Monitor) bool {
	r := m.Result()
	return m.State() == health.StateDown || (r.Standby || r.Orphan) && srv.FailsInRegistry()
}

// isDownByRole reports whether its role alone would keep the server down, whatever else fails.
func (srv *Server) isDownByRole() bool {
	if srv.combined != nil {
		return srv.combined.result.Standby || srv.HasOtherRole()
	}
	state, _ := srv.judge(func(m *monitor.Monitor) health.State {
		if m.Result().Standby && srv.isDownBy(m) {
			return health.StateDown
		}
		return health.StateUp
	})
	return state == health.StateDown
}

// updateWasStandby remembers another role until the server is up, and reports whether that has changed.
func (srv *Server) updateWasStandby() (changed bool) {
	before := srv.WasStandby()
	switch {
	case srv.health == health.StateUp && before:
		srv.past.wasStandby = false
	case srv.health == health.StateDown && srv.isDownByRole():
		srv.RememberStandby()
	}
	return srv.WasStandby() != before
}

// RememberStandby records that a server that is down has another role.
func (srv *Server) RememberStandby() {
	if srv.health == health.StateDown && !srv.WasStandby() {
		srv.editPast().wasStandby, srv.view = true, nil
	}
}

// WasStandby reports whether the server has had another role since it was last up.
func (srv *Server) WasStandby() bool { return srv.readPast().wasStandby }

// HasOtherRole reports whether its checks fail only because it is a healthy standby.
func (srv *Server) HasOtherRole() bool { return srv.excuse == model.OtherRole }

func (srv *Server) whyDown() model.DownReason {
	switch {
	case srv.excuse != noExcuse:
		return srv.excuse
	case srv.failed:
		return model.CheckFailed
	}
	return model.NotYetUp
}
