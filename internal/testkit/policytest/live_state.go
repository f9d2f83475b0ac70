package policytest

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/engine/status"
)

// Members returns the real servers of a virtual server in the IPVS table, each with its weight after an asterisk:
// "192.168.0.1:80*3 192.168.0.2:80*1".
func (l *Live) Members(service string) string {
	l.Helper()
	table, err := l.Kernel.Table()
	if err != nil {
		l.Fatal(err)
	}

	var members []string
	for _, entry := range table {
		if entry.ServiceKey.String() != service {
			continue
		}
		for _, dest := range entry.Destinations {
			members = append(members, fmt.Sprintf("%v*%d", dest.Addr, dest.Weight))
		}
	}
	return strings.Join(members, " ")
}

// Status returns the data that "luavs status" would show.
func (l *Live) Status() status.Status {
	l.Helper()
	current, err := l.Engine.Status(l.Context())
	if err != nil {
		l.Fatal(err)
	}
	return current
}

// PolicyStatus returns the status of the fixture's only policy.
func (l *Live) PolicyStatus() status.PolicyStatus {
	l.Helper()
	return l.Status().Policies[0]
}

// HistoryEntries returns the entries of one kind in the event history.
func (l *Live) HistoryEntries(kind history.Kind) []history.Entry {
	var entries []history.Entry
	for _, entry := range l.Engine.History().Find(history.Query{}).Entries {
		if entry.Kind == kind {
			entries = append(entries, entry)
		}
	}
	return entries
}

// workSerial matches the serial number of a piece of work, which tests omit because it depends on scheduling.
var workSerial = regexp.MustCompile(`#\d+`)

// DescribeEntries returns a line for each entry of one kind in the event history.
func (l *Live) DescribeEntries(kind history.Kind) string {
	var text string
	for _, entry := range l.HistoryEntries(kind) {
		text += workSerial.ReplaceAllString(entry.Text(), "") + "\n"
	}
	return text
}

// DescribeWork returns the work in the status as sorted lines of "title, subject, progress".
func (l *Live) DescribeWork() string {
	l.Helper()
	status := l.Status()
	var lines []string
	for _, work := range status.Policies[0].Work {
		title := workSerial.ReplaceAllString(work.Title(), "")
		lines = append(lines, title+", "+work.About+", "+work.Progress(status.Now))
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// ProblemsNamed returns the server and the evidence of each of the policy's problems of one kind.
func (l *Live) ProblemsNamed(name problem.Name) string {
	var problems []string
	for _, problem := range l.Policy.Config().Problems() {
		if problem.Name == name {
			problems = append(problems, problem.Addr+": "+problem.Evidence)
		}
	}
	return strings.Join(problems, "\n")
}
