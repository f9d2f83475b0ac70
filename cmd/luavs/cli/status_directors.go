package cli

import (
	"fmt"
	"strings"
	"time"

	"luavs/cmd/luavs/terminal"
	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/summary"
)

// printDirectors prints the cluster and the VIPs with their problems. A terminal has two lines for a pair.
func printDirectors(w *page, current status.Status, problems []problem.Problem, now time.Time) {
	w.endParagraph()
	if w.glance.pair == nil {
		printShare(w, current.Share, problems, now)
		printVIPs(w, current.VIPs, problems, now)
		return
	}
	printPair(w, w.glance.pair, now)
	printProblems(w, "  ", problems, now, func(p problem.Problem) bool { return isOfCluster(p) || p.VIP != "" })
	w.endParagraph()
}

func printShare(w *page, s *cluster.Status, problems []problem.Problem, now time.Time) {
	if s == nil {
		return
	}
	terminal.Fprintln(w, summary.ShareText(s))
	if readiness := summary.ReadinessText(s); readiness != "" {
		terminal.Fprintln(w, readiness)
	}
	for _, d := range s.Directors {
		if len(d.Leads) > 0 {
			terminal.Fprintf(w, "  %s leads %s\n", d.Name, strings.Join(d.Leads, ", "))
		}
	}
	printProblems(w, "  ", problems, now, isOfCluster)
	fmt.Fprintln(w)
}

// votesText returns a text such as " [lb1 up, lb2 down]" for each check of a server that has votes.
func votesText(srv status.ServerStatus) (text string) {
	for _, c := range srv.Checks {
		var votes []string
		for _, v := range c.Votes {
			votes = append(votes, v.Director+" "+v.State.String())
		}
		if votes != nil {
			text += " [" + strings.Join(votes, ", ") + "]"
		}
	}
	return text
}

func printVIPs(w *page, all []vrrp.Status, problems []problem.Problem, now time.Time) {
	for _, vip := range all {
		printVIP(w, vip, now)
		printProblems(w, "  ", problems, now, func(p problem.Problem) bool { return p.VIP == vip.String() })
		fmt.Fprintln(w)
	}
}

func printVIP(w *page, vip vrrp.Status, now time.Time) {
	terminal.Fprintln(w, w.peers.In(summary.VIPText(vip, now)))
	for _, a := range vip.Addresses {
		terminal.Fprintln(w, " ", a.String())
	}
	if vip.Group != "" {
		terminal.Fprintln(w, "  fails over with group", vip.Group)
	}
	for _, t := range vip.Tracked {
		terminal.Fprintln(w, "  tracks", trackedText(t, vip.Priority))
	}
}

// trackedText returns a text such as "haproxy: down (weight -20; the priority is 80)".
func trackedText(t vrrp.Tracked, priority uint8) string {
	text := fmt.Sprintf("%s: %v", t.Name, t.State)
	if t.Weight != 0 && priority != 0 {
		text += fmt.Sprintf(" (weight %d; the priority is %d)", t.Weight, priority)
	}
	return text
}

// printPair prints a line for this director, and one for each peer.
func printPair(w *page, pair []summary.DirectorLine, now time.Time) {
	var names []string
	nameWidth := 0
	for i, d := range pair {
		name := terminal.Line(d.Name)
		if i == 0 {
			name += " (here)"
		}
		names = append(names, name)
		nameWidth = max(nameWidth, terminal.Width(name))
	}
	for i, d := range pair {
		role := terminal.Plain.Of(d.Role)
		if d.Role == vrrp.Master {
			role = terminal.Bold.Of(strings.ToUpper(d.Role))
		}
		w.printCells(conditionStyles[d.Condition].Of(w.peers.In(d.Note)),
			leftCell(terminal.Bold.Of(names[i]), nameWidth),
			leftCell(role, len("unknown")),
			rightCell(terminal.Plain.Of(ageOf(d.Since, now)), ageWidth))
	}
}
