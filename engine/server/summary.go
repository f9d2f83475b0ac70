package server

import (
	"cmp"
	"fmt"
	"strings"

	"luavs/checks"
	"luavs/engine/health"
)

// maxSummaryBytes is the length at which a summary stops naming servers. It is more than [checks.OneLine] keeps, so
// the limit only saves work for a service with thousands of servers.
const maxSummaryBytes = 512

// Summary says in one line how many servers are up, and why the others are not, as in
// "1 of 3 up: web1 status 503, web2 draining".
func (l List) Summary() string {
	up := 0
	var details strings.Builder
	separator := ": "
	for _, srv := range l {
		if srv.State() == health.StateUp {
			up++
			continue
		}
		if details.Len() <= maxSummaryBytes {
			details.WriteString(separator + srv.Name() + " " + srv.shortReason())
			separator = ", "
		}
	}
	summary := fmt.Sprintf("%d of %d up%s", up, len(l), details.String())
	return checks.OneLine(summary)
}

// shortReason says in a few words why the server is not up. For a server that is down, that is its reason up to the
// first comma or parenthesis: "status 503, want 200" becomes "status 503". The result is for display only.
func (srv *Server) shortReason() string {
	state := srv.State()
	if state != health.StateDown {
		return state.String()
	}

	reason := srv.reason
	if end := strings.IndexAny(reason, ",("); end > 0 {
		reason = strings.TrimSpace(reason[:end])
	}
	return cmp.Or(reason, state.String())
}
