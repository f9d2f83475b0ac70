package reload

import (
	"crypto/x509"
	"maps"
	"slices"
	"time"

	"luavs/engine/model/problem"
	"luavs/internal/textfmt"
)

// polledFacts are what [Set.OpenProblems] needs to know of the active policies. They never change once published.
type polledFacts struct {
	// certificates has the client certificates, by path.
	certificates map[string]*x509.Certificate

	problems []problem.Problem
}

// OpenProblems returns what is wrong with the policy files and their certificates. It does not wait for a running
// reload.
func (s *Set) OpenProblems(now time.Time) []problem.Problem {
	all := s.rejectionProblems()
	for _, text := range s.certificates.current() {
		evidence := "keeping the previous certificates: " + text
		all = append(all, problem.New(problem.TLSFilesInvalid, evidence).About(evidence))
	}
	if facts := s.polledFacts.Load(); facts != nil {
		all = append(all, facts.problems...)
		all = append(all, facts.expiryProblems(now)...)
	}
	return all
}

// Problems returns the reasons why the current texts of files are not active, sorted. It does not wait for a running
// reload.
func (s *Set) Problems() []string {
	return problem.EvidenceOf(s.rejectionProblems(), problem.PolicyRejected)
}

func (s *Set) rejectionProblems() []problem.Problem {
	if all := s.problems.Load(); all != nil {
		return slices.Clone(*all)
	}
	return nil
}

// pollFacts collects and publishes new [polledFacts].
func (s *Set) pollFacts() {
	facts := &polledFacts{certificates: s.certificates.ofFlags.OwnCertificates()}
	for _, file := range slices.Sorted(maps.Keys(s.active)) {
		p := s.active[file]
		maps.Copy(facts.certificates, p.OwnCertificates())
		if err := s.saveErrors[file]; err != nil {
			evidence := "a restart cannot fall back on this version: " + err.Error()
			facts.add(file, problem.New(problem.PolicyUnsaved, evidence))
		}
		for _, err := range p.src.credentials.Problems() {
			evidence := textfmt.OneLine(err.Error())
			facts.add(file, problem.New(problem.PrerequisiteMissing, evidence).About(evidence))
		}
	}
	s.polledFacts.Store(facts)
}

func (f *polledFacts) add(file string, problem problem.Problem) {
	problem.Policy = file
	f.problems = append(f.problems, problem)
}

func (f *polledFacts) expiryProblems(now time.Time) (all []problem.Problem) {
	for _, path := range slices.Sorted(maps.Keys(f.certificates)) {
		c := f.certificates[path]
		subject := "the certificate " + path
		problems := problem.ExpiryProblems(problem.CertificateExpiring, subject, c.NotBefore, c.NotAfter, now)
		all = append(all, problems...)
	}
	return all
}
