package server

import (
	"time"

	"luavs/engine/model"
)

// Servers that fail together probably share a cause, such as a surge or a broken health page. One that fails while the
// others stay healthy has a fault of its own, which their later failure does not mend. This is also recorded without
// fail_open, because an operator may add that option in the middle of an outage.

// togetherTime is how far apart servers may fail from one cause, unless their checks need longer to notice it.
const togetherTime = time.Minute

// SetReplaced records after each decision whether healthy servers get the clients while this one gets none.
func (srv *Server) SetReplaced(isReplaced bool, now time.Time) {
	h := srv.history
	if h == nil || srv.HasOwnFault(now) {
		return
	}
	failsAlone := isReplaced && srv.checkedHealth().state == model.StateDown
	if !failsAlone {
		h.failsAloneSince = time.Time{}
	} else if h.failsAloneSince.IsZero() {
		h.failsAloneSince = now
	}
}

// HasOwnFault reports whether the server has long failed its checks while healthy ones had its clients. That stays
// true until it passes them, whatever becomes of the other servers.
func (srv *Server) HasOwnFault(now time.Time) bool {
	if !srv.failsAlone() {
		return false
	}
	return now.Sub(srv.history.failsAloneSince) >= srv.timeToFailTogether()
}

// timeToFailTogether returns how long after this server others may go down from the same cause. By default a failed server
// can only stay, so that is no longer than the checks need to notice a fault.
func (srv *Server) timeToFailTogether() time.Duration {
	var toFall, timeout time.Duration
	for i, m := range srv.checks {
		toFall = max(toFall, m.TimeToFall())
		timeout = max(timeout, srv.decl.Checks[i].Timeout)
	}
	switch srv.service.FailOpen {
	case model.FailOpenLate, model.FailOpenHealthPages:
		return toFall + timeout
	}
	return max(toFall, togetherTime)
}

func (srv *Server) failsAlone() bool {
	return srv.history != nil && !srv.history.failsAloneSince.IsZero()
}

// updateOwnFault ends the fault once the checks are up, even if a hold-down still keeps the server down.
func (srv *Server) updateOwnFault() {
	if srv.failsAlone() && srv.Answered() && srv.checkedHealth().state == model.StateUp {
		srv.history.failsAloneSince = time.Time{}
	}
}
