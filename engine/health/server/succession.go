package server

import (
	"time"

	"luavs/engine/model"
)

// A primary keeps its clients despite weak evidence, unless a standby has succeeded it. A promotion long before the
// trouble is no succession, because the primary has taken writes since that the promoted server lacks.

// successionWindow is how long after a promotion the trouble that caused it may become visible. A registry needs some
// seconds to notice that it has lost an agent.
const successionWindow = 15 * time.Second

// Succeeds reports whether a server that [Server.WasPromoted] replaces old, which must have a [Server.Doubt]. The
// argument hasClients says whether the promoted server is already in rotation.
func (srv *Server) Succeeds(old *Server, hasClients bool) bool {
	h := srv.history
	v := old.View(nil)
	if v.Role() != model.RolePrimary || !v.Promoted.Before(h.promoted) {
		return false
	}
	return hasClients || old.troubleBegan().Before(h.promoted.Add(successionWindow))
}

// troubleBegan estimates when the cause of the server's doubt began. Checks need several runs to find a server full.
func (srv *Server) troubleBegan() time.Time {
	if !srv.isFull {
		return srv.doubt.since
	}
	var delay time.Duration
	for _, m := range srv.checks {
		if m.Explanation().Busy {
			delay = max(delay, m.TimeToFall())
		}
	}
	return srv.doubt.since.Add(-delay)
}

// Distrust records that another server [Server.Succeeds] this one. The weak evidence against it then counts in full
// for as long as it lasts, from the next [Server.Update] on.
func (srv *Server) Distrust() {
	srv.isDistrusted = true
	srv.hasWorked = false
}
