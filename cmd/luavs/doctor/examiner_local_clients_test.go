package doctor

import (
	"net/netip"
	"testing"
	"time"
)

func TestOnlyASampleOfLocalClientsIsUsedAgain(t *testing.T) {
	start := time.Now()
	for name, c := range map[string]struct {
		remoteVisit time.Time
		wantReads   int
	}{
		"local clients":  {time.Time{}, 2},
		"remote clients": {start, 200},
	} {
		s := newScene()
		s.loseVIP()
		s.service.Load.Busy = true
		var local localClients
		reads := 0
		for second := range time.Duration(200) {
			f := s.cheapFacts()
			local.identify(s.site, f, start.Add(second*time.Second), func() error {
				reads++
				f.connections = Sample{Cost: 100 * time.Millisecond, visits: map[netip.Addr]time.Time{s.vip: c.remoteVisit}}
				return nil
			})
			if got := f.clientsArrive(*s.service); got == c.remoteVisit.IsZero() {
				t.Fatalf("%s: after %d s, clients arrive: %v", name, second, got)
			}
		}
		if reads != c.wantReads {
			t.Errorf("%s: %d samples were read, want %d", name, reads, c.wantReads)
		}
	}
}
