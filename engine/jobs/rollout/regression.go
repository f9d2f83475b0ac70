package rollout

import (
	"fmt"
	"strings"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/history"
)

// A baseline is the state of a server when it had recovered from its update. Anything worse is a regression.
type baseline struct {
	server     history.Subject
	wasServing bool
	returned   time.Time
}

// Lapse finds an updated server that anything has taken out, even if it has returned since. The roll must then stop.
// The text follows the server's name, as in "went down after its update", and is empty if there is no such server.
func (r *Roll) Lapse() (server history.Subject, what string) {
	for k, b := range r.baselines {
		text := b.regression(r.snapshot.server(k))
		sortsFirst := what == "" || compareServers(b.server, server) < 0
		if text != "" && sortsFirst {
			server, what = b.server, text
		}
	}
	return server, what
}

func (b baseline) regression(now server) string {
	switch {
	case !now.IsListed():
		return "was dropped by its source after its update"
	case !now.Service.Settled:
		// The daemon has just restarted, and knows nothing yet.
		return ""
	case now.AdminState != nil:
		return "was taken out after its update, by " + now.describeOwners()
	case now.isBrieflySuspect():
		return ""
	case now.Suspect != nil, now.IsForcedButDead(), now.State == model.StateDown && !now.Standby:
		return "went down after its update: " + now.StateReason()
	case now.State == model.StateUnknown, now.Returned.After(b.returned):
		return "was down or out of rotation for a while after its update; see luavs why"
	case b.wasServing && !now.Serving && !now.Standby:
		return "has lost its weight after its update: " + now.StateReason()
	}
	return ""
}

func (s server) describeOwners() string {
	var owners []string
	for _, m := range s.AdminStates() {
		owners = append(owners, fmt.Sprintf("%s (%s)", m.Owner, m.WhyText()))
	}
	return strings.Join(owners, ", ")
}
