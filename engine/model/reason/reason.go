// Package reason lists the rules that can make a server anything else than up and in rotation at its declared weight.
//
// The code that applies a rule returns that rule's [Reason], and the status and all displays only pass it on. To add a
// rule, add a row to reasons.go, and return it from the code that decides.
package reason

import "net/netip"

// A Reason says what one rule does to a server. The zero Reason, [None], means that no rule applies.
type Reason struct {
	// Rule names the rule. Scripts read it, so a released name must not change.
	Rule string

	// Text tells a person what the rule has done, or has declined to do.
	Text string

	// Until says what would end that. It continues the words "It applies until".
	Until string
}

// None is the result of a rule that leaves a server alone.
var None Reason

// ByServer has at most one reason for each server of a virtual server.
type ByServer map[netip.AddrPort]Reason

// With returns the reason with a detail, such as the result of a check, added to its text.
func (r Reason) With(detail string) Reason {
	if r.Text != "" && detail != "" {
		r.Text += ": "
	}
	r.Text += detail
	return r
}

// A List has the reasons of one server. The first explains its state, unless it is simply up.
type List []Reason

// Add appends a reason, unless it is [None].
func (l *List) Add(r Reason) {
	if r != None {
		*l = append(*l, r)
	}
}
