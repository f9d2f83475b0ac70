package reload

import (
	"crypto/x509"
	"log/slog"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"luavs/checks/tlsclient"
	"luavs/engine/model/problem"
	"luavs/internal/textfmt"
)

// The set publishes what is wrong with its files and their certificates, so that readers never wait for a reload.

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

// A certificateReport lists the TLS files that cannot be used. Clients continue with their previous certificates, so
// nothing else would show a failed renewal before those expire.
type certificateReport struct {
	// ofFlags has the files of --share, which belong to no policy.
	ofFlags tlsclient.Cache

	// lastSeen has the problems of the last poll. Only the goroutine of Run uses it.
	lastSeen []string

	reported atomic.Pointer[[]string]
}

// pollCertificates reads the TLS files, which a client with an open connection would not do.
func (s *Set) pollCertificates() {
	seen := s.certificates.ofFlags.Stale()
	for _, p := range s.active {
		seen = append(seen, p.StaleCertificates()...)
	}
	slices.Sort(seen)
	s.certificates.update(slices.Compact(seen), s.log)
}

// update reports the problems that two polls in a row have seen. One poll is not enough, because a certificate and its
// key also mismatch in the middle of a normal renewal.
func (r *certificateReport) update(seen []string, log *slog.Logger) {
	var lasting []string
	for _, problem := range seen {
		if slices.Contains(r.lastSeen, problem) {
			lasting = append(lasting, problem)
		}
	}
	r.lastSeen = seen

	// Files that have changed from one problem to another are not repaired, so the old report stays for now.
	hasOnlyNewProblems := len(seen) > 0 && len(lasting) == 0
	if hasOnlyNewProblems {
		return
	}

	before := r.current()
	for _, problem := range lasting {
		if !slices.Contains(before, problem) {
			log.Error("cannot use changed TLS files; keeping the previous certificates", "err", problem)
		}
	}
	if len(before) > 0 && len(lasting) == 0 {
		log.Info("TLS files can be used again")
	}
	r.reported.Store(&lasting)
}

// current returns the reported problems. Any goroutine may call it.
func (r *certificateReport) current() []string {
	if problems := r.reported.Load(); problems != nil {
		return *problems
	}
	return nil
}
