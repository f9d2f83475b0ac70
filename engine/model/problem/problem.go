package problem

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"time"
)

// Severity says how urgent a problem is. Its values are the ones that PagerDuty and most Prometheus rules use.
type Severity string

const (
	// Critical means that clients are affected.
	Critical Severity = "critical"

	// Warning means that something needs attention, although clients are still served.
	Warning Severity = "warning"
)

// A Problem is something that needs an operator's attention. Scripts read its JSON form, so fields may be added but
// never renamed.
type Problem struct {
	Name     Name     `json:"name"`
	Severity Severity `json:"severity"`

	// Policy and the fields up to VIPName identify the subject of the problem. If all are empty, it is the director.
	Policy string `json:"policy,omitempty"`

	// Service is the formatted key of a virtual server, and ServiceName is its name. A [AlertFiring] has no
	// virtual server, and ServiceName is the name of its alert.
	Service     string `json:"service,omitempty"`
	ServiceName string `json:"service_name,omitempty"`

	// Server is the name of a real server, and Addr is its address.
	Server string `json:"server,omitempty"`
	Addr   string `json:"addr,omitempty"`

	// VIP names the declaration of a virtual IP, as in "vrrp web".
	VIP string `json:"vip,omitempty"`

	// VIPName is the name in that declaration, as in "web".
	VIPName string `json:"-"`

	// Services lists the virtual servers that a finding affects; see [Kind.IsFinding].
	Services []string `json:"services,omitempty"`

	// Part distinguishes problems of one kind that a subject can have at the same time, such as those of two checks.
	Part string `json:"part,omitempty"`

	Since time.Time `json:"since,omitzero"`

	// BelowQuorum is true for a [ServiceAffected] whose clients are still served by healthy real servers.
	BelowQuorum bool `json:"below_quorum,omitempty"`

	// FailingOpen is true for a [ServiceAffected] whose clients go to failed servers because of [model.Service.FailOpen].
	FailingOpen bool `json:"failing_open,omitempty"`

	// WorsenedAt is when BelowQuorum or FailingOpen last became false, if it has. It is set only in a [model.ProblemList].
	WorsenedAt time.Time `json:"-"`

	// EvaluatedAt is when the function of a [AlertFiring] last began to run, or zero.
	EvaluatedAt time.Time `json:"-"`

	// Effect is a phrase that follows the subject, such as "cannot be checked". For a finding it is a whole sentence.
	Effect string `json:"effect"`

	// Evidence is what was observed, such as an error message.
	Evidence string `json:"evidence"`

	// Fix lists shell commands that solve the problem when they are run in order as root.
	Fix []string `json:"fix,omitempty"`

	// FixOn is the real server on which to run those commands. It is empty if they are meant for the director.
	FixOn string `json:"fix_on,omitempty"`

	// Advice tells the operator what to do next.
	Advice string `json:"advice,omitempty"`

	// Silenced is true while the problem may be caused by the director's [model.Isolation]. It is not reported meanwhile.
	Silenced bool `json:"silenced,omitempty"`
}

// New returns a problem with the severity, effect and advice of its kind. The caller sets the subject.
func New(name Name, evidence string) Problem {
	kind := name.Kind()
	return Problem{Name: name, Severity: kind.Severity, Effect: kind.Effect, Evidence: evidence, Advice: kind.Advice}
}

// If returns a slice with one new problem, or nil if evidence is empty.
func If(name Name, evidence string) []Problem {
	if evidence == "" {
		return nil
	}
	return []Problem{New(name, evidence)}
}

// About returns a copy of the problem with its Part set.
func (p Problem) About(part string) Problem {
	p.Part = part
	return p
}

// A Key identifies a problem for as long as it lasts, even across reloads and restarts.
type Key struct {
	Name Name

	// Owner is the problem's Service, VIP or Policy, whichever is set first. It is empty for the director.
	Owner string

	Addr string
	Part string
}

// Key returns the identity of the problem. It leaves out the policy of a virtual server, so that the virtual server
// keeps its problems when it moves to another policy.
func (p Problem) Key() Key {
	if p.Name == AlertFiring {
		// Its Part identifies it. The path of its policy may differ between directors, which must agree on the key.
		return Key{Name: p.Name, Part: p.Part}
	}
	owner := cmp.Or(p.Service, p.VIP, p.Policy)
	return Key{Name: p.Name, Owner: owner, Addr: p.Addr, Part: p.Part}
}

// Subject names what the problem is about, such as "web1 in shop".
func (p Problem) Subject() string {
	if p.Server != "" {
		return p.Server + " in " + p.ServiceName
	}
	return cmp.Or(p.ServiceName, p.VIP, p.Policy, "the director")
}

// Machine returns the IP address of the real server that has the problem, or the zero Addr.
func (p Problem) Machine() netip.Addr {
	addr, _ := netip.ParseAddrPort(p.Addr)
	return addr.Addr()
}

// Statement returns the effect and the evidence as a phrase that can follow the subject.
func (p Problem) Statement() string { return p.Effect + ": " + p.Evidence }

// Text describes the problem in one sentence.
func (p Problem) Text() string {
	if p.Name.Kind().IsFinding {
		return p.Effect + " (" + p.Evidence + ")"
	}
	return p.Subject() + " " + p.Statement()
}

const (
	// maxExpiryNotice is how long before its expiry a long-lived credential is reported.
	maxExpiryNotice = 14 * 24 * time.Hour

	// expiryNoticeDivisor limits the notice to the last fifth of a credential's lifetime. Short-lived credentials are
	// renewed automatically shortly before they expire, and would otherwise be reported all the time.
	expiryNoticeDivisor = 5
)

// ExpiryProblems returns one problem if a credential expires soon or has expired, and nil otherwise. The arguments from
// and until bound its validity, and the argument what describes the credential to the operator.
func ExpiryProblems(name Name, what string, from, until, now time.Time) []Problem {
	lifetime := until.Sub(from)
	notice := min(maxExpiryNotice, lifetime/expiryNoticeDivisor)
	if until.Sub(now) > notice {
		return nil
	}

	verb := "expired"
	if until.After(now) {
		verb = "expires"
	}
	date := until.Local().Format("2006-01-02 15:04 MST")
	problem := New(name, fmt.Sprintf("%s %s %s", what, verb, date))
	return []Problem{problem.About(what)}
}

// EvidenceOf returns the evidence of each problem that has one of the given names.
func EvidenceOf(problems []Problem, names ...Name) []string {
	var evidence []string
	for _, p := range problems {
		if slices.Contains(names, p.Name) {
			evidence = append(evidence, p.Evidence)
		}
	}
	return evidence
}

// FailuresOf returns the evidence of each problem that stands for a failed function of a policy.
func FailuresOf(problems []Problem) []string {
	return EvidenceOf(problems, FunctionFailed, JobFailed, NotifierFailed, DataStale)
}

// RaiseTimeoutAdvice is part of a problem whose servers accept connections, but let their checks time out.
const RaiseTimeoutAdvice = "the servers accept connections and may only be slow, so raise the check's timeout"
