package dns

import (
	"net/netip"
	"sync"
	"time"
)

// maxSilences limits how many are remembered. Forgetting one only delays the use of a spare.
const maxSilences = 50_000

// silences belongs to the process, because most lookups end before a server has outlasted patience.
var silences = silenceSet{all: map[silence]bool{}, lastResponse: map[netip.AddrPort]time.Time{}}

// A silence is a name to which a server has not responded. The empty name stands for all.
type silence struct {
	server netip.AddrPort
	name   Name
}

// A silenceSet knows which name servers have failed by silence. Any goroutine may use it.
type silenceSet struct {
	mu           sync.Mutex
	all          map[silence]bool
	lastResponse map[netip.AddrPort]time.Time
}

func (s *silenceSet) has(server netip.AddrPort, q Query) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.all[silence{server, q.Name}] || s.all[silence{server: server}]
}

// add notes a query without a response. A server that has responded to others since it began has failed only for that name.
func (s *silenceSet) add(server netip.AddrPort, q Query, began time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.all) >= maxSilences {
		clear(s.all)
	}
	s.all[silence{server, q.Name}] = true
	if s.lastResponse[server].Before(began) {
		s.all[silence{server: server}] = true
	}
}

// end notes a response to a query.
func (s *silenceSet) end(server netip.AddrPort, q Query) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.all, silence{server, q.Name})
	delete(s.all, silence{server: server})
	s.lastResponse[server] = time.Now()
}
