package control

import (
	"slices"

	"luavs/engine/health/monitor"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/rotation"
)

// A reload keeps the verdicts of Lua checks, but not what they have told the policy function in tags and variables. They
// therefore run again, and the function waits for them as it does for resumed servers (decide_reopen.go).

// rerunLuaChecks runs the Lua checks of the servers that are up, and begins that wait. A further reload does not prolong
// it.
func (s *service) rerunLuaChecks() {
	if !s.isSettled() || !s.policyNeedsResults() {
		return
	}
	w := &s.waits.firstResults
	for _, srv := range s.roster.Listed() {
		if srv.State() != model.StateUp {
			continue
		}
		for _, m := range srv.Checks() {
			m.RunNewCode()
		}
		if awaitsNewCode(srv) {
			w.servers = append(w.servers, srv)
		}
	}
	if len(w.servers) > 0 && !w.hasBegun() {
		s.beginWait(w, reopeningWait)
	}
}

// awaitsLuaChecks reports whether a run of rerunLuaChecks has yet to end. The wait is over once no server is left in
// rotation, because any decision is then better than none.
func (s *service) awaitsLuaChecks() bool {
	lacksRun := s.isSettled() && slices.ContainsFunc(s.waits.firstResults.servers, awaitsNewCode)
	return lacksRun && rotation.Serves(s.liveMembers())
}

func awaitsNewCode(srv *server.Server) bool {
	isUp := !srv.Removed() && srv.State() == model.StateUp
	return isUp && slices.ContainsFunc(srv.Checks(), (*monitor.Monitor).AwaitsNewCode)
}
