package cli

import (
	"fmt"
	"io"
	"time"

	"luavs/cmd/luavs/terminal"
	"luavs/engine/status"
	"luavs/internal/textfmt"
)

// notableLateness is from how many milliseconds on the status shows how late checks start.
const notableLateness = 100

// printPolicy prints the first line of a policy.
func printPolicy(w io.Writer, p status.PolicyStatus, now time.Time) {
	if p.Removed {
		terminal.Fprintf(w, "policy %s, removed %s ago, draining its virtual servers\n", p.Name, since(p.Since, now))
		return
	}
	terminal.Fprintf(w, "policy %s, active for %s", p.Name, since(p.Since, now))
	if p.Stats.LateP99 >= notableLateness {
		terminal.Fprintf(w, ", checks start up to %.0f ms late (99th percentile)", p.Stats.LateP99)
	}
	fmt.Fprintln(w)
}

// maxDraining is how many draining servers of a virtual server get a line each.
const maxDraining = 100

// printDraining prints the servers that are being drained, and what clients lose when servers leave.
func printDraining(p *page, s status.ServiceStatus, now time.Time) {
	w := p.details()
	if s.Leaving { // The table of a terminal has none of its servers.
		w = p
	}
	hint := s.Hint
	for i, d := range s.Draining {
		hint = d.Hint
		if i == maxDraining {
			terminal.Fprintln(w, "  draining:", textfmt.AndMore(len(s.Draining)-i))
			break
		}
		terminal.Fprintf(w, "  draining: %s for %s, %s", d.Addr, since(d.Since, now), clientsText(d.Active, d.Sessions))
		switch {
		case d.Active+d.Sessions == 0: // There is nothing to cut off.
		case d.Until.IsZero():
			fmt.Fprint(w, ", no deadline")
		default:
			fmt.Fprint(w, ", "+cutOff(d.Until, now))
		}
		terminal.Fprintf(w, ": %s\n", d.Why)
	}
	if hint != "" {
		terminal.Fprintf(p, "  HINT %s\n", hint)
	}
}
