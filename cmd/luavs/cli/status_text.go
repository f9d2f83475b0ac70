package cli

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"luavs/checks/check"
	"luavs/cmd/luavs/terminal"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/assess"
	"luavs/engine/status/summary"
	"luavs/internal/textfmt"
)

// printStatus prints a status as text. A pipe gets every line, and a terminal gets those that its [glance] does not
// replace.
func printStatus(w *page, current status.Status, now time.Time, style rotationStyle) {
	problems := assess.DirectorProblems(current)
	printProblems(w, "", problems, now, isOfDaemon)
	printLines(w, summary.FailoverHints(current))
	printLines(w, summary.HintLines(current.Findings))
	printDirectors(w, current, problems, now)
	headings := w.details()
	if slices.ContainsFunc(current.Policies, func(p status.PolicyStatus) bool { return hasNews(p, problems) }) {
		headings = w
	}
	for _, p := range current.Policies {
		printPolicy(headings, p, now)
		printPolicyUsage(w, p.Usage)
		printPauses(w, p.Pauses, now)
		for _, text := range p.Hints {
			terminal.Fprintf(w, "  HINT %s\n", text)
		}
		printProblems(w, "  ", problems, now, func(of problem.Problem) bool { return of.Policy == p.Name })
		byCondition := map[assess.Condition][]int{}
		for i := range p.Services {
			c := summary.OfService(p.Name, &p.Services[i]).Condition
			byCondition[c] = append(byCondition[c], i)
		}
		for _, c := range assess.Conditions {
			for _, i := range byCondition[c] {
				printService(w, w.shorten(p.Services[i]), now, style)
			}
		}
	}
	if len(current.Policies) == 0 {
		fmt.Fprintln(w, "no active policies")
	}
}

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

// hasNews reports whether the status has more to say of a policy than that it is active.
func hasNews(p status.PolicyStatus, problems []problem.Problem) bool {
	isOwn := func(of problem.Problem) bool { return of.Policy == p.Name && !of.Silenced }
	hasNotes := len(p.Pauses)+len(p.Hints)+len(p.Usage.Hints()) > 0
	return p.Removed || p.Stats.LateP99 >= notableLateness || hasNotes || slices.ContainsFunc(problems, isOwn)
}

// printPolicyUsage prints what the code of a policy uses. The memory is rounded up, in the unit of limits {}.
func printPolicyUsage(w *page, u *model.Usage) {
	if u == nil {
		return
	}
	const mb = 1 << 20
	// Scripts search the status for counts of servers such as "0 of 4", so these figures have another form.
	fmt.Fprintf(w.details(), "  Lua: %d/%d MB, %d/%d tasks, %d/%d sockets, %s of CPU time\n",
		(u.MemoryBytes+mb-1)/mb, (u.MemoryLimitBytes+mb-1)/mb, u.Tasks, u.TasksLimit, u.Sockets, u.SocketsLimit,
		time.Duration(u.CPUSeconds)*time.Second)
	for _, hint := range u.Hints() {
		terminal.Fprintf(w, "  HINT %s\n", hint)
	}
}

func printServiceHeading(w io.Writer, s status.ServiceStatus) {
	if s.Monitor {
		fmt.Fprint(w, "\nmonitor")
	} else {
		terminal.Fprintf(w, "\n%s %s", s.Service, s.Scheduler)
	}
	if s.Name != s.Service {
		terminal.Fprintf(w, " %q", s.Name)
	}
	if s.Leaving {
		fmt.Fprint(w, ", will be deleted once its connections have drained")
	} else if !s.Settled {
		fmt.Fprint(w, ", waiting for first check results")
	}
	if s.Quorum == model.QuorumLost && s.Closure == nil {
		fmt.Fprint(w, ", too few servers up")
	}
	if s.FailingOpen {
		fmt.Fprint(w, ", failing open")
	}
	if s.ServedAt != "" {
		terminal.Fprintf(w, ", proxy listening on %s", s.ServedAt)
	}
	fmt.Fprintln(w)
}

// printService prints a virtual server. Its servers come first in a terminal, and last in a pipe.
func printService(w *page, s status.ServiceStatus, now time.Time, style rotationStyle) {
	row := summary.OfService("", &s)
	printServiceHeading(w.details(), s)
	if w.isTerminal() {
		w.glance.table.print(s, row)
	}
	if s.Closure != nil {
		terminal.Fprintf(w.details(), "  %s\n", row.Closure)
	}
	for _, g := range row.Problems {
		printProblem(w, "  ", g.Problem, g.Text, now)
	}
	for _, name := range s.Findings {
		terminal.Fprintf(w, "  PROBLEM %s, see above\n", name)
	}
	printPolicyReason(w, s.Reason)
	if !s.Monitor {
		printRotation(w.details(), s, style)
		printKept(w, s)
		printOwners(w.details(), s)
	}
	if s.PinnedTo != "" {
		terminal.Fprintf(w, "  VRRP backup: the master balances the traffic, so this director sends new connections only to its local server, %s\n", s.PinnedTo)
	}
	if t := s.Stats; t.Connections > 0 {
		terminal.Fprintf(w.details(), "  traffic: %s, %g new/s, %s in, %s out\n",
			textfmt.Count(int(t.Connections), "connection"), s.Rate(), byteSize(t.InBytes), byteSize(t.OutBytes))
	}
	printDraining(w, s, now)
	printClusterDrains(w, s)
	if !s.Leaving && !w.isTerminal() {
		printServers(w, summary.Brief(s), now)
	}
}

func reasonText(srv status.ServerStatus) string {
	return srv.StateReason() + votesText(srv) + failedChecksText(srv)
}

// printServers prints the table of one virtual server for a pipe.
func printServers(w io.Writer, s status.ServiceStatus, now time.Time) {
	var table strings.Builder // The tab writer would pass each cell on by itself.
	t := tabwriter.NewWriter(&table, 0, 0, 2, ' ', 0)
	fmt.Fprint(t, "  SERVER\tSTATE\tFOR\tWEIGHT\tACTIVE\tINACTIVE\t")
	if s.ServedAt != "" {
		fmt.Fprint(t, "TOTAL\tIN\tOUT\t")
	}
	fmt.Fprintln(t, "REASON")
	for _, srv := range s.AllServers() {
		terminal.Fprintf(t, "  %s\t%s\t%s\t", label(srv), srv.StateText(), since(srv.StateSince(), now))
		terminal.Fprintf(t, "%s\t%d\t%d\t", weight(srv), srv.Active, srv.Inactive)
		if s.ServedAt != "" {
			fmt.Fprint(t, trafficText(srv.Stats)+"\t")
		}
		terminal.Fprintln(t, reasonText(srv))
	}
	t.Flush()
	io.WriteString(w, table.String())
}

// failedChecksText names the checks that have failed, if a server has several: a reason such as "status 503" does
// not say whose it is. A healthy standby has none to name.
func failedChecksText(srv status.ServerStatus) string {
	if len(srv.Checks) < 2 || srv.Standby {
		return ""
	}
	var failed []string
	for _, c := range srv.Checks {
		if c.State == model.StateDown && c.Outcome == check.Fail.String() {
			failed = append(failed, c.Label())
		}
	}
	if failed == nil {
		return ""
	}
	return " [failed: " + strings.Join(failed, "; ") + "]"
}

// weight returns the current weight, and the configured one if it differs.
func weight(s status.ServerStatus) string {
	if s.Serves == s.Weight {
		return strconv.Itoa(s.Weight)
	}
	return fmt.Sprintf("%d (configured %d)", s.Serves, s.Weight)
}

// maxColumn is how many bytes of a name stand in a table: one long name would push the other columns out
// of sight.
const maxColumn = 80

// label returns the name of a server, followed by its address if that differs.
func label(s status.ServerStatus) string {
	if s.Name == s.Addr || s.Name == "" {
		return s.Addr
	}
	return textfmt.Printable(s.Name, maxColumn) + " " + s.Addr
}

// since returns how long ago t was, in at most two units.
func since(t, now time.Time) string {
	d := max(0, now.Sub(t))
	switch {
	case t.IsZero():
		return "-"
	case d < time.Minute:
		return d.Truncate(time.Second).String()
	case d < time.Hour:
		return fmt.Sprintf("%dm%ds", d/time.Minute, d%time.Minute/time.Second)
	case d < 24*time.Hour:
		return fmt.Sprintf("%dh%dm", d/time.Hour, d%time.Hour/time.Minute)
	}
	return fmt.Sprintf("%dd%dh", d/(24*time.Hour), d%(24*time.Hour)/time.Hour)
}

// trafficText returns the columns TOTAL, IN and OUT of a server.
func trafficText(t status.Stats) string {
	if t == (status.Stats{}) {
		return "-\t-\t-"
	}
	return fmt.Sprintf("%d\t%s\t%s", t.Connections, byteSize(t.InBytes), byteSize(t.OutBytes))
}

// byteSize returns a number of bytes with a unit, such as "1.5 MB".
func byteSize(bytes uint64) string {
	if bytes < 1000 {
		return fmt.Sprintf("%d B", bytes)
	}
	n, units := float64(bytes)/1000, "kMGTPE"
	for n >= 999.95 {
		n, units = n/1000, units[1:]
	}
	return fmt.Sprintf("%.1f %cB", n, units[0])
}
