package reload

import (
	"crypto/x509"
	"maps"
	"slices"
	"time"

	"luavs/engine/model"
)

// otherFacts are what [Set.OtherProblems] needs of the active policies. They never change.
type otherFacts struct {
	certificates map[string]*x509.Certificate // of clients, by path
	unsaved      []model.Problem
}

// OtherProblems returns what is wrong beside [Set.Problems] and [Set.CertificateProblems], as of the last poll.
func (s *Set) OtherProblems(now time.Time) []model.Problem {
	facts := s.otherFacts.Load()
	if facts == nil {
		return nil
	}
	all := slices.Clone(facts.unsaved)
	for _, path := range slices.Sorted(maps.Keys(facts.certificates)) {
		c := facts.certificates[path]
		all = append(all, model.ExpiryProblems(model.ProblemCertificateExpiring, "the certificate "+path, c.NotBefore, c.NotAfter, now)...)
	}
	return all
}

func (s *Set) pollOtherFacts() {
	facts := &otherFacts{certificates: s.certificates.flags.OwnCertificates()}
	for _, file := range slices.Sorted(maps.Keys(s.active)) {
		maps.Copy(facts.certificates, s.active[file].OwnCertificates())
		if err := s.unsaved[file]; err != nil {
			p := model.NewProblem(model.ProblemPolicyUnsaved, "a restart cannot fall back on this version: "+err.Error())
			p.Policy = file
			facts.unsaved = append(facts.unsaved, p)
		}
	}
	s.otherFacts.Store(facts)
}
