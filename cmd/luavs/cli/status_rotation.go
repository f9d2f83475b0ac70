package cli

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"luavs/cmd/luavs/await"
	"luavs/cmd/luavs/terminal"
	"luavs/engine/ha/cluster"
	"luavs/engine/model"
	"luavs/engine/status"
	"luavs/internal/textfmt"
)

// The state of a server does not say whether it gets clients. So the status also lists who is in rotation, who keeps the
// others out, and which drains have not finished.

// A rotationStyle says what the status prints if more servers are in rotation than fit on one line.
type rotationStyle int

const (
	countManyMembers rotationStyle = iota // the table of servers follows, so a list would only repeat it
	listAllMembers                        // on several lines, each of which a script can find by its first words
)

// membersPerLine is how many servers in rotation one line lists.
const membersPerLine = 5

// printRotation prints the servers in rotation, which may differ from those that are up.
func printRotation(w io.Writer, s status.ServiceStatus, style rotationStyle) {
	var serving, idle []status.MemberStatus
	for _, m := range s.Members {
		if m.Weight > 0 {
			serving = append(serving, m)
		} else {
			idle = append(idle, m)
		}
	}
	if len(serving) == 0 {
		fmt.Fprintln(w, "  no servers in rotation")
	}
	printMembers(w, "  in rotation:", s, serving, style)
	printMembers(w, "  no new clients:", s, idle, style)
}

// printKept names the removed servers that must keep running. A terminal shows that too, because its table does not say
// for how long.
func printKept(w io.Writer, s status.ServiceStatus) {
	if len(s.AwaitingReplacement) > 0 {
		terminal.Fprintln(w, "  kept until a new server is up:", textfmt.ShortList(s.AwaitingReplacement, membersPerLine, ", "))
	}
}

func printMembers(w io.Writer, heading string, s status.ServiceStatus, members []status.MemberStatus, style rotationStyle) {
	if len(members) > membersPerLine && style == countManyMembers {
		terminal.Fprintln(w, heading, memberSummary(s, members))
		return
	}
	for line := range slices.Chunk(members, membersPerLine) {
		terminal.Fprintln(w, heading, strings.Join(memberTexts(s, line), ", "))
	}
}

// memberSummary counts some members, and adds what the table of servers does not show: how many are
// there although they are down, and those that have no row, such as a sorry server.
func memberSummary(s status.ServiceStatus, members []status.MemberStatus) string {
	isDown := map[string]bool{}
	for _, srv := range s.Servers {
		isDown[srv.Addr] = srv.State == model.StateDown
	}
	var down int
	var guests []status.MemberStatus
	for _, m := range members {
		switch {
		case m.Guest:
			guests = append(guests, m)
		case isDown[m.Addr]:
			down++
		}
	}
	text := textfmt.Count(len(members), "server")
	if down > 0 {
		text += fmt.Sprintf(", %d of them down", down)
	}
	if len(guests) > 0 {
		text += ", including " + textfmt.ShortList(memberTexts(s, guests), membersPerLine, ", ")
	}
	return text + " (--all lists them)"
}

func memberTexts(s status.ServiceStatus, members []status.MemberStatus) (texts []string) {
	for _, m := range members {
		forward := m.Forward
		if s.ServedAt != "" { // The proxy ignores the forwarding method of the policy.
			forward = "proxy"
		}
		text := fmt.Sprintf("%s %s weight %d", m.Addr, forward, m.Weight)
		if m.SorryPage {
			text = "sorry page " + text
		}
		texts = append(texts, text)
	}
	return texts
}

// printOwners lists who keeps servers of a service out of rotation, for luavs status.
func printOwners(w io.Writer, s status.ServiceStatus) {
	for _, srv := range s.AllServers() {
		if len(srv.AdminStates()) > 0 {
			terminal.Fprintf(w, "  kept out: %s by %s\n", label(srv), await.DescribeOwners(srv))
		}
	}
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

// printClusterDrains prints the drains that have not finished on all directors.
func printClusterDrains(w io.Writer, s status.ServiceStatus) {
	if s.ClusterDrain != nil {
		printClusterDrain(w, "all servers", s.ClusterDrain)
	}
	for _, srv := range s.Servers {
		if srv.ClusterDrain != nil {
			printClusterDrain(w, srv.Addr, srv.ClusterDrain)
		}
	}
}

func printClusterDrain(w io.Writer, subject string, progress *cluster.DrainProgress) {
	if len(progress.Pending) > 0 {
		terminal.Fprintf(w, "  drain of %s is still in progress on %s\n", subject, strings.Join(progress.Pending, ", "))
	}
	if len(progress.Unknown) > 0 {
		terminal.Fprintf(w, "  drain of %s is unconfirmed: %s\n", subject, strings.Join(progress.Unknown, "; "))
	}
}
