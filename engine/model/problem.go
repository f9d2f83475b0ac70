package model

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// Severity says how urgent a problem is. The words are those of PagerDuty and of most Prometheus rules.
type Severity string

// The severities.
const (
	Critical Severity = "critical" // clients are affected
	Warning  Severity = "warning"
)

// A Problem is something that needs attention. Without a subject, it is about the director. Fields are added to its
// JSON form, never renamed.
type Problem struct {
	Name     ProblemName `json:"name"`
	Severity Severity    `json:"severity"`

	Policy      string   `json:"policy,omitempty"`
	Service     string   `json:"service,omitempty"` // the key of a virtual server
	ServiceName string   `json:"service_name,omitempty"`
	Server      string   `json:"server,omitempty"` // the name of a real server
	Addr        string   `json:"addr,omitempty"`
	VIP         string   `json:"vip,omitempty"`      // such as "vrrp web"
	Services    []string `json:"services,omitempty"` // of a finding: the virtual servers that it affects

	// Part tells apart the problems of one kind that a subject can have at once, such as those of two checks.
	Part string `json:"part,omitempty"`

	Since    time.Time `json:"since,omitzero"`
	Effect   string    `json:"effect"` // follows the subject in a sentence; that of a finding is a sentence itself
	Evidence string    `json:"evidence"`
	Fix      []string  `json:"fix,omitempty"`    // shell commands, to run in this order as root
	FixOn    string    `json:"fix_on,omitempty"` // the real server on which to run them; empty for the director
	Advice   string    `json:"advice,omitempty"`

	// Silenced is true while the isolation of the director may be its cause. It is not reported then.
	Silenced bool `json:"silenced,omitempty"`
}

// NewProblem returns a problem of a kind, without a subject.
func NewProblem(name ProblemName, evidence string) Problem {
	kind := name.Kind()
	return Problem{Name: name, Severity: kind.Severity, Effect: kind.Effect, Evidence: evidence, Advice: kind.Advice}
}

// ProblemIf returns a problem of a kind, or none if there is no evidence.
func ProblemIf(name ProblemName, evidence string) []Problem {
	if evidence == "" {
		return nil
	}
	return []Problem{NewProblem(name, evidence)}
}

// About returns the problem with a Part.
func (p Problem) About(part string) Problem {
	p.Part = part
	return p
}

// A ProblemKey identifies a problem from its beginning to its end, also across reloads and restarts.
type ProblemKey struct {
	Name  ProblemName
	Owner string // the key of a virtual server, a VIP or a policy; empty for the director
	Addr  string
	Part  string
}

// Key returns the identity of the problem. A virtual server keeps its problems when it moves to another policy.
func (p Problem) Key() ProblemKey {
	return ProblemKey{Name: p.Name, Owner: cmp.Or(p.Service, p.VIP, p.Policy), Addr: p.Addr, Part: p.Part}
}

// Subject names what the problem is about, such as "web1 in shop".
func (p Problem) Subject() string {
	if p.Server != "" {
		return p.Server + " in " + p.ServiceName
	}
	return cmp.Or(p.ServiceName, p.VIP, p.Policy, "the director")
}

// Statement returns the effect and the evidence, to follow the subject.
func (p Problem) Statement() string { return p.Effect + ": " + p.Evidence }

// Text returns the problem in one sentence.
func (p Problem) Text() string {
	if p.Name.Kind().IsFinding {
		return p.Effect + " (" + p.Evidence + ")"
	}
	return p.Subject() + " " + p.Statement()
}

const (
	// A credential is about to expire when this much time is left, or less if its lifetime is short: those are
	// renewed by programs, and late.
	expiryNotice = 14 * 24 * time.Hour

	// expiryShare is the last part of a short lifetime: a fifth.
	expiryShare = 5
)

// ExpiryProblems returns the problem of a credential that is valid in a period, if that ends soon or has ended.
func ExpiryProblems(name ProblemName, what string, from, until, now time.Time) []Problem {
	if until.Sub(now) > min(expiryNotice, until.Sub(from)/expiryShare) {
		return nil
	}
	verb := "expires"
	if !until.After(now) {
		verb = "expired"
	}
	return []Problem{NewProblem(name, fmt.Sprintf("%s %s %s", what, verb, until.UTC().Format("2006-01-02 15:04 MST"))).About(what)}
}

// EvidenceOf returns the evidence of the problems that have one of some names.
func EvidenceOf(all []Problem, names ...ProblemName) (texts []string) {
	for _, p := range all {
		if slices.Contains(names, p.Name) {
			texts = append(texts, p.Evidence)
		}
	}
	return texts
}

// FailuresOf returns the evidence of those problems of a policy that are failures of its functions.
func FailuresOf(all []Problem) []string {
	return EvidenceOf(all, ProblemFunctionFailed, ProblemJobFailed, ProblemNotifierFailed, ProblemDataStale)
}
