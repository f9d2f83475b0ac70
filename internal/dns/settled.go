package dns

import (
	"context"
	"net/netip"
	"sync"
	"time"
)

const (
	// patience is how long a name server may be silent before a spare replaces it, as in resolv.conf(5).
	patience = 5 * time.Second

	// maxSettled limits how many answers are remembered. After it, they are all forgotten.
	maxSettled = 100_000
)

// Settled has the answers that count, for lookups that are repeated. Servers may know a name differently, as a private
// and a public one do, but a lookup has no time to wait for a slow one. If a spare responds first, the lookup therefore
// gets the last settled answer, and the slow server gets its time afterwards, for the next lookup.
//
// The zero value is ready, and any goroutine may use it.
type Settled struct {
	mu      sync.Mutex
	answers map[question]settledAnswer
}

type question struct {
	firstServer netip.AddrPort
	name        Name
	kind        Type
}

type settledAnswer struct {
	records []Record
	askedAt time.Time
}

// review returns the reply that counts. That of a spare does if nothing is settled yet, so that a start does not wait.
func (s *Settled) review(q question, got reply, ask askFunc) reply {
	if got.err != nil {
		return got
	}
	answer := settledAnswer{records: got.records, askedAt: time.Now()}
	if len(got.overtaken) == 0 {
		s.put(q, answer)
		return got
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	go s.settle(q, answer, got.overtaken, ask)
	if last, isSettled := s.answers[q]; isSettled {
		got.records = last.records
	}
	return got
}

// settle remembers the answer of the overtaken servers, or that of the spare if they give none.
func (s *Settled) settle(q question, answer settledAnswer, overtaken []netip.AddrPort, ask askFunc) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	got := exchange(ctx, overtaken, ask)
	if got.err == nil {
		answer.records = got.records
	}
	s.put(q, answer)
}

// put remembers an answer, unless that of a later lookup is already settled.
func (s *Settled) put(q question, answer settledAnswer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.answers == nil || len(s.answers) >= maxSettled {
		s.answers = map[question]settledAnswer{}
	}
	if !answer.askedAt.Before(s.answers[q].askedAt) {
		s.answers[q] = answer
	}
}
