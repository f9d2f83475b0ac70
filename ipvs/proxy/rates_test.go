package proxy

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
)

// A rateLab is a proxy without workers or sockets, so that it can run in virtual time.
type rateLab struct {
	*service
	server netip.AddrPort
}

func newRateLab(t *testing.T) *rateLab {
	l := &rateLab{newService(ipvs.Service{Scheduler: "rr"}, NoHeader), netip.MustParseAddrPort("192.0.2.1:80")}
	l.addServer()
	p := &Proxy{services: map[ipvs.ServiceKey]*service{{}: l.service}}
	p.followRates(time.Now())
	t.Cleanup(func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.isFinishing = true
	})
	return l
}

func (l *rateLab) addServer() {
	l.setDestination(ipvs.Destination{Addr: l.server, Weight: 1}, l.server, false)
}

// runSecond lets clients send 2 bytes and receive 3 each.
func (l *rateLab) runSecond(clients int) {
	for range clients {
		d := l.open(netip.AddrPort{}, nil, 0)
		d.in.Add(2)
		d.out.Add(3)
	}
	time.Sleep(time.Second)
	synctest.Wait()
}

func (l *rateLab) read() (service, server [3]uint64) {
	e := ipvs.Entry{Destinations: []ipvs.DestinationEntry{{Destination: ipvs.Destination{Addr: l.server}}}}
	l.count(&e, 0)
	ratesOf := func(s ipvs.Stats) [3]uint64 { return [3]uint64{s.ConnectionRate, s.InByteRate, s.OutByteRate} }
	return ratesOf(e.Stats), ratesOf(e.Destinations[0].Stats)
}

// As in IPVS, a rate moves a quarter of the way to the current traffic every two seconds.
func TestRatesFollowTrafficHoweverOftenTheyAreRead(t *testing.T) {
	replaceServer := func(l *rateLab) {
		l.deleteDestination(l.server)
		l.addServer()
	}
	steps := []struct {
		name             string
		change           func(*rateLab)
		clients, seconds int
		service, server  uint64
	}{
		{name: "traffic begins", clients: 16, seconds: 2, service: 4, server: 4},
		{name: "it continues", clients: 16, seconds: 2, service: 7, server: 7},
		{name: "it is steady", clients: 16, seconds: 60, service: 16, server: 16},
		{name: "the server is replaced", change: replaceServer, clients: 16, seconds: 2, service: 16, server: 4},
		{name: "the counters are zeroed", change: (*rateLab).zero, clients: 16, seconds: 2, service: 4, server: 4},
		{name: "traffic ends", seconds: 2, service: 3, server: 3},
		{name: "the site is idle", seconds: 60},
	}
	withBytes := func(clients uint64) [3]uint64 { return [3]uint64{clients, 2 * clients, 3 * clients} }
	for _, readsPerSecond := range []int{0, 5} {
		synctest.Test(t, func(t *testing.T) {
			l := newRateLab(t)
			for _, step := range steps {
				if step.change != nil {
					step.change(l)
				}
				for range step.seconds {
					l.runSecond(step.clients)
					for range readsPerSecond {
						l.read()
					}
				}
				service, server := l.read()
				if service != withBytes(step.service) || server != withBytes(step.server) {
					t.Errorf("%d reads a second: the service has %v and the server %v after %+v", readsPerSecond, service, server, step)
				}
			}
		})
	}
}

func TestTheTableHasTheRatesOfRealClients(t *testing.T) {
	servertest.Slow(t)
	l := newLab(t, "rr", "127.77.0.1:7190")
	l.serve(1, named("a"))
	l.await("rates", func(e ipvs.Entry) bool {
		l.ask()
		return e.Stats.ConnectionRate > 0 && e.Destinations[0].Stats.OutByteRate > 0
	})
}
