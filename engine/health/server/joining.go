package server

import (
	"time"

	"luavs/engine/model"
)

// A server that was just added or resumed may fail its checks only because it is still starting. Policies can tell it
// from a broken one by [model.ServerView.Joining]. That ends after a time, because the server may never come up.

// joiningTime is how long a server may take to start, unless a roll waits longer. Notifiers and remedies have the same
// default.
const joiningTime = time.Minute

// IsLateToJoin reports whether [Server.Update] must be called, because a joining server has used up its time to start.
func (srv *Server) IsLateToJoin(now time.Time) bool {
	return srv.isJoining() && !hasTimeToStart(srv.history.startup, now)
}

func (srv *Server) isJoining() bool { return srv.history != nil && srv.history.isJoining }

func (srv *Server) updateJoining(now time.Time) {
	h := srv.history
	if h == nil {
		return
	}
	isOut := srv.State() == model.StateDown || srv.State() == model.StateUnknown
	h.isJoining = isOut && h.startup != nil && hasTimeToStart(h.startup, now)
}

func hasTimeToStart(s *model.Startup, now time.Time) bool {
	// The clock may have been set back since the startup was saved, which must not prolong it by as much.
	age := now.Sub(s.Since).Abs()
	return age < joiningTime || now.Before(s.Awaited)
}
