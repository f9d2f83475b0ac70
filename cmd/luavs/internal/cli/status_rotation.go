package cli

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"luavs/checks/check"
	"luavs/cmd/luavs/internal/terminal"
	"luavs/engine"
)

// A rotationStyle says what the status prints if more servers are in rotation than fit on one line.
type rotationStyle int

const (
	countManyMembers rotationStyle = iota // the table of servers follows, so a list would only repeat it
	listAllMembers                        // on several lines, each of which a script can find by its first words
)

// membersPerLine is how many servers in rotation one line lists.
const membersPerLine = 5

// printRotation prints the servers in rotation, which may differ from those that are up.
func printRotation(w io.Writer, s engine.ServiceStatus, style rotationStyle) {
	switch {
	case len(s.Members) == 0:
		fmt.Fprintln(w, "  no servers in rotation")
	case len(s.Members) > membersPerLine && style == countManyMembers:
		terminal.Fprintln(w, "  in rotation:", rotationSummary(s))
	default:
		for members := range slices.Chunk(s.Members, membersPerLine) {
			terminal.Fprintln(w, "  in rotation:", strings.Join(memberTexts(s, members), ", "))
		}
	}
	if len(s.Kept) > 0 {
		terminal.Fprintln(w, "  kept until a new server is up:", check.ShortList(s.Kept, membersPerLine, ", "))
	}
}

// rotationSummary counts the servers in rotation, and adds what the table of servers does not show: how many are
// there although they are down or get no clients, and those that have no row, such as a sorry server.
func rotationSummary(s engine.ServiceStatus) string {
	isDown := map[string]bool{}
	for _, srv := range s.Servers {
		isDown[srv.Addr] = srv.State == engine.StateDown
	}
	var idle, down int
	var guests []engine.MemberStatus
	for _, m := range s.Members {
		switch {
		case m.Guest:
			guests = append(guests, m)
		case m.Weight == 0:
			idle++
		case isDown[m.Addr]:
			down++
		}
	}
	text := count(len(s.Members), "server")
	if idle > 0 {
		text += fmt.Sprintf(", %d of them with weight 0", idle)
	}
	if down > 0 {
		text += fmt.Sprintf(", %d of them down", down)
	}
	if len(guests) > 0 {
		text += ", including " + check.ShortList(memberTexts(s, guests), membersPerLine, ", ")
	}
	return text + " (--all lists them)"
}

func memberTexts(s engine.ServiceStatus, members []engine.MemberStatus) (texts []string) {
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
