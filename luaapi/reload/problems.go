package reload

import (
	"crypto/x509"
	"maps"
	"slices"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
)

// polledFacts are what [Set.OpenProblems] needs of the active policies. They never change.
type polledFacts struct {
	certificates map[string]*x509.Certificate // of clients, by path
	problems     []model.Problem
}

// OpenProblems returns what is wrong with the policy files and their certificates. It does not wait for a running reload.
func (s *Set) OpenProblems(now time.Time) []model.Problem {
	all := s.rejectionProblems()
	for _, text := range s.certificates.current() {
		text = "keeping the previous certificates: " + text
		all = append(all, model.NewProblem(model.ProblemTLSFilesInvalid, text).About(text))
	}
	facts := s.polledFacts.Load()
	if facts == nil {
		return all
	}
	all = append(all, facts.problems...)
	for _, path := range slices.Sorted(maps.Keys(facts.certificates)) {
		c := facts.certificates[path]
		all = append(all, model.ExpiryProblems(model.ProblemCertificateExpiring, "the certificate "+path, c.NotBefore, c.NotAfter, now)...)
	}
	return all
}

// Problems returns the reasons why files are not active as they are, sorted. It does not wait
// for a running reload.
func (s *Set) Problems() []string {
	return model.EvidenceOf(s.rejectionProblems(), model.ProblemPolicyRejected)
}

// CertificateProblems describes the TLS files of the active policies that cannot be used, sorted.
func (s *Set) CertificateProblems() []string {
	return model.EvidenceOf(s.OpenProblems(time.Now()), model.ProblemTLSFilesInvalid)
}

func (s *Set) rejectionProblems() []model.Problem {
	if all := s.problems.Load(); all != nil {
		return slices.Clone(*all)
	}
	return nil
}

func (s *Set) pollFacts() {
	facts := &polledFacts{certificates: s.certificates.flags.OwnCertificates()}
	for _, file := range slices.Sorted(maps.Keys(s.active)) {
		maps.Copy(facts.certificates, s.active[file].OwnCertificates())
		if err := s.unsaved[file]; err != nil {
			p := model.NewProblem(model.ProblemPolicyUnsaved, "a restart cannot fall back on this version: "+err.Error())
			p.Policy = file
			facts.problems = append(facts.problems, p)
		}
		for _, err := range s.active[file].src.credentials.Problems() {
			text := check.OneLine(err.Error())
			p := model.NewProblem(model.ProblemPrerequisiteMissing, text).About(text)
			p.Policy = file
			facts.problems = append(facts.problems, p)
		}
	}
	s.polledFacts.Store(facts)
}
