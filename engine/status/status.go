package status

import (
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/health/datapath"
	"luavs/engine/model"
	"luavs/engine/model/problem"
)

// Status is the state of a director and all its policies. Its JSON form is what luavs status --json prints.
type Status struct {
	// Policies are sorted by name. Paths has the figures of the data-path checks, which all policies share.
	Policies []PolicyStatus     `json:"policies"`
	Paths    datapath.PathStats `json:"paths"`

	// These repeat some of Open as text. In this order, they say which policy files were
	// rejected, why the state cannot be saved, which saved state was lost, and which TLS files cannot be used.
	Problems    []string `json:"problems"`
	State       string   `json:"state_problem,omitempty"`
	StateLoss   string   `json:"state_loss,omitempty"`
	TLSProblems []string `json:"tls_problems,omitempty"`

	// VIPs has the state of each vrrp, and Share that of the pair or cluster. The daemon fills them in.
	VIPs  []vrrp.Status   `json:"vips,omitempty"`
	Share *cluster.Status `json:"share,omitempty"`

	// OnlyVIPs is true if the director has VIPs, but no virtual server, so that its clients use a local service.
	OnlyVIPs bool `json:"only_vips,omitempty"`

	// Findings are the results of the daemon's diagnosis, worst first. They omit the hints that Silenced names.
	Findings []Finding     `json:"findings,omitempty"`
	Silenced []FindingName `json:"silenced,omitempty"`

	// Precedents are what the diagnosis has seen work, so that luavs doctor can be certain when it stops working.
	Precedents []Precedent `json:"precedents,omitempty"`

	// Open has the problems that are not about one virtual server. Set it with [Status.SetOpen].
	Open []problem.Problem `json:"open_problems,omitempty"`

	// Reported has the problems that the daemon and the loops report. The rest of Open follows from Findings, VIPs
	// and Share.
	Reported []problem.Problem `json:"-"`

	// Director is the name of this director in its cluster.
	Director string `json:"-"`

	// Dataplane is the daemon's value of --dataplane.
	Dataplane string `json:"dataplane,omitempty"`

	// Diagnosing is true while Findings may still be incomplete.
	Diagnosing bool `json:"-"`

	// Stopping is nil until the daemon has been told to stop.
	Stopping *Stopping `json:"stopping,omitempty"`

	// These are the clock, the host name and the version of the daemon, which may differ from those of the reader.
	Now     time.Time `json:"now,omitzero"`
	Host    string    `json:"host,omitempty"`
	Version string    `json:"version,omitempty"`
}

// Stopping describes a stop that lets running work finish.
type Stopping struct {
	Since time.Time `json:"since"`
	// WaitsFor names that work, as in "job backup".
	WaitsFor []string `json:"waits_for,omitempty"`
}

// PolicyStatus is the state of one policy.
type PolicyStatus struct {
	Name string `json:"name"`

	// Since is when the current version of the policy became active.
	Since time.Time `json:"since"`

	// Problem says that the director seems isolated, or that checks start late. Failures has the errors of the
	// functions whose last run failed. Both repeat some of [Status.Open] as text.
	Problem  string   `json:"problem,omitempty"`
	Failures []string `json:"failures,omitempty"`

	// Removed is true if the policy's file is gone, and its virtual servers are being removed.
	Removed bool `json:"removed,omitempty"`

	Stats    model.PolicyStats `json:"figures"`
	Services []ServiceStatus   `json:"services"`

	// Usage is nil if the policy has no code.
	Usage *model.Usage `json:"usage,omitempty"`

	// Restarted says how often and why the policy was restarted although its file had not changed.
	Restarted string `json:"restarted,omitempty"`

	// Isolated is true while no server responds, which suggests a fault of the director.
	Isolated bool `json:"isolated,omitempty"`

	// Hints say what a reload has left undone or may have removed by accident, or why an alert may be wrong, and what to
	// do about it.
	Hints []string `json:"hints,omitempty"`

	// Jobs are sorted by name.
	Jobs []JobStatus `json:"jobs,omitempty"`

	// Work lists what is running, and then what is pending. MoreWork counts the entries that did not fit.
	Work     []model.Work `json:"work,omitempty"`
	MoreWork int          `json:"more_work,omitempty"`

	// Windows are in the order of their declarations.
	Windows []WindowStatus `json:"windows,omitempty"`

	// Remedies has the names of the remedies, in the order of their declarations.
	Remedies []string `json:"remedies,omitempty"`

	// Notifiers has the names that notifiers have, sorted.
	Notifiers []string `json:"notifiers,omitempty"`

	// Pauses lists the paused jobs, remedies, windows and notifiers, in this order.
	Pauses []PauseStatus `json:"pauses,omitempty"`

	// Undecided lists the problems that cannot be evaluated now, so that their absence does not resolve them.
	Undecided []problem.Key `json:"-"`

	// OnceJobs is as in [model.ProblemList].
	OnceJobs map[problem.Key]time.Time `json:"-"`

	// Interrupted has up to 20 jobs, handlers and remedies, or tasks of them, that were cut off in the last minute.
	Interrupted []model.Work `json:"interrupted,omitempty"`
}

// SetOpen sets the problems that are not about one virtual server, and the fields that show some of them as text.
// A new kind of problem gets no such field.
func (s *Status) SetOpen(all []problem.Problem) {
	s.Open = all
	s.Problems = append([]string{}, problem.EvidenceOf(all, problem.PolicyRejected)...) // a list in JSON, even if it is empty
	s.StateLoss = firstEvidence(all, problem.StateLost)
	s.State = firstEvidence(all, problem.StateUnwritable)
	s.TLSProblems = problem.EvidenceOf(all, problem.TLSFilesInvalid)

	byPolicy := map[string][]problem.Problem{}
	for _, p := range all {
		byPolicy[p.Policy] = append(byPolicy[p.Policy], p)
	}
	for i := range s.Policies {
		p := &s.Policies[i]
		own := byPolicy[p.Name]
		p.Problem = firstEvidence(own, problem.Isolated, problem.ChecksLate)
		p.Restarted = firstEvidence(own, problem.PolicyRestarted)
		p.Failures = problem.FailuresOf(own)
	}
}

func firstEvidence(all []problem.Problem, names ...problem.Name) string {
	if texts := problem.EvidenceOf(all, names...); len(texts) > 0 {
		return texts[0]
	}
	return ""
}
