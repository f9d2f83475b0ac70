package assess

import (
	"fmt"
	"slices"

	"luavs/engine/status"
	"luavs/internal/textfmt"
)

// FailsOpen is part of the effect of a virtual server that fails open. Tests of policies match these words.
const FailsOpen = "is failing open"

// maxLeadingCause limits the cause in a headline, in bytes. The evidence has all of it.
const maxLeadingCause = 80

func isFailingOpen(s *status.ServiceStatus) bool { return s.FailingOpen && !isRefusedByKernel(s) }

// hasHealthyMajority reports whether healthy servers have the quorum and most of the clients. A few busy servers that
// stay in rotation with them are no outage.
func (a *Service) hasHealthyMajority(s *status.ServiceStatus) bool {
	outage, _ := a.outage(s)
	return slices.ContainsFunc(s.Servers, IsKnownToServe) && outage == "" && !failsHalfOfClients(s)
}

// failingOpenEffect begins with what is wrong with the servers, because that is what the operator has to repair.
func failingOpenEffect(s *status.ServiceStatus) string {
	down := 0
	downFor := map[string]int{}
	for i := range s.Servers {
		if srv := &s.Servers[i]; IsDown(s, srv) {
			down++
			downFor[reasonOfState(srv)]++
		}
	}
	reason := commonestReasonInRotation(s)
	if reason == "" {
		return FailsOpen
	}
	cause := textfmt.Printable(reason, maxLeadingCause)
	if downFor[reason] < down {
		cause += fmt.Sprintf(", on %d of them", downFor[reason])
	}
	return fmt.Sprintf("has %s down: %s; LuaVS %s", partOfServers(down, len(s.Servers)), cause, FailsOpen)
}

// commonestReasonInRotation returns why most of the failed servers that get clients are down, or "" if there are none.
// The servers that stay out may have failed long ago, so their reasons do not explain the present incident.
func commonestReasonInRotation(s *status.ServiceStatus) (commonest string) {
	counts := map[string]int{}
	for i := range s.Servers {
		srv := &s.Servers[i]
		if !srv.Serving || !IsDown(s, srv) {
			continue
		}
		reason := reasonOfState(srv)
		counts[reason]++
		if counts[reason] > counts[commonest] {
			commonest = reason
		}
	}
	return commonest
}

func partOfServers(part, all int) string {
	if part == all && all > 1 {
		return "all " + textfmt.Count(all, "server")
	}
	return fmt.Sprintf("%d of %s", part, textfmt.Count(all, "server"))
}
