package tracker

import (
	"time"

	"luavs/engine/model"
	"luavs/engine/model/problem"
)

// A Survey describes what is wrong with a director (a load balancer host) at one moment.
type Survey struct {
	// Director is the name of the director in its cluster. It may be empty.
	Director string

	// Policies has the names of the policies that were running and thus surveyed.
	Policies map[string]bool

	// Present are the problems that were found.
	Present []problem.Problem

	// Undecided are problems that were not found, but may persist. The certificate of a server that is down, for
	// example, cannot be inspected. Such a problem is not resolved.
	Undecided []problem.Key

	// Starting has the names and keys of the virtual servers that wait for their first check results. None of their
	// problems is resolved.
	Starting map[string]bool

	// Startups describes the servers that have not been healthy since they were added or resumed. The tracker only
	// passes it on to notifiers, in [model.ProblemList].
	Startups map[problem.Key]model.Startup

	// Rows, OnceJobs, PeerNames and Notified are passed on likewise.
	Rows      map[string]model.RowSummary
	OnceJobs  map[problem.Key]time.Time
	PeerNames model.PeerNames
	Notified  model.Notified

	// Silences has the kinds of problem that policies do not want reported. Present already omits those. The tracker
	// needs them to tell a problem that was silenced from one that was fixed.
	Silences problem.Silences

	// Diagnosing is true while the network diagnosis is incomplete, so that Present may lack its findings.
	Diagnosing bool
}
