package status

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

// A FindingName identifies a kind of finding. Operators silence hints by name, so names never change.
type FindingName string

// Severity says how sure it is that clients suffer.
type Severity string

// The severities of the daemon's findings.
const (
	SeverityProblem Severity = "problem" // clients are affected
	SeverityHint    Severity = "hint"    // it may be intended, or does no harm yet
)

// A Finding is one cause of trouble on the director or in its network. Fields are added to its JSON form,
// never renamed.
type Finding struct {
	Name     FindingName `json:"name"`
	Severity Severity    `json:"severity"`
	Services []string    `json:"services,omitempty"` // names of the virtual servers; empty if it is about the host
	Effect   string      `json:"effect"`             // what clients suffer
	Evidence string      `json:"evidence"`
	Fix      []string    `json:"fix,omitempty"`    // shell commands, to run in this order as root
	FixOn    string      `json:"fix_on,omitempty"` // the real server on which to run them; empty for the director
	Advice   string      `json:"advice,omitempty"` // what no command can do or decide

	// Confidence is empty unless the finding rests on not finding something.
	Confidence Confidence `json:"confidence,omitempty"`

	// Suspected is true for a hint that probably no host has a VIP. The daemon reports that as a warning.
	Suspected bool `json:"suspected,omitempty"`
}

// Confidence says what shows that clients need something that was not found. The manual lists its values.
type Confidence string

// A Precedent is something that the daemon has seen work: a VIP, the rule for a firewall mark, or the route to a real
// server. Its JSON form is also saved, so fields are added to it, never renamed.
type Precedent struct {
	Finding  FindingName  `json:"finding"`            // that reports its absence
	Subject  string       `json:"subject"`            // an address, or the key of a virtual server with a mark
	Needless bool         `json:"needless,omitempty"` // clients have arrived without it
	VIPs     []netip.Addr `json:"vips,omitempty"`     // that the rule for a mark has named
}

// IsProblem reports whether clients are affected.
func (f Finding) IsProblem() bool { return f.Severity == SeverityProblem }

// Remedy returns the fix in one line, or the advice if no command fixes it.
func (f Finding) Remedy() string {
	commands := strings.Join(f.Fix, "; ")
	switch {
	case commands == "":
		return f.Advice
	case f.FixOn != "":
		return "Fix on " + f.FixOn + ": " + commands
	}
	return "Fix: " + commands
}

// Clients counts the client addresses of the last minute in a sample of the connection table.
type Clients struct {
	Tried     int `json:"tried"`
	Connected int `json:"connected"` // their latest TCP handshake has completed
}

func (c Clients) String() string {
	return fmt.Sprintf("%d of %d clients connected in the last minute", c.Connected, c.Tried)
}

// A Diagnosis is the latest result of the daemon's continuous diagnosis. It never changes.
type Diagnosis struct {
	Director string    // its name in a cluster
	Findings []Finding // worst first, each with sorted services

	// Complete is false while the daemon starts. A finding that is absent then may not have been fixed.
	Complete bool

	// Clients has the virtual servers with recent clients, by [ServiceStatus.Service].
	Clients map[string]Clients
}

// ProblemsOf returns the names of the problems that list a virtual server. Findings list it by its key if
// its name is ambiguous.
func (d Diagnosis) ProblemsOf(name, key string) (names []FindingName) {
	for _, f := range d.Findings {
		if !f.IsProblem() {
			continue
		}
		if f.lists(name) || f.lists(key) {
			names = append(names, f.Name)
		}
	}
	return slices.Compact(names)
}

func (f Finding) lists(service string) bool {
	_, found := slices.BinarySearch(f.Services, service)
	return found
}
