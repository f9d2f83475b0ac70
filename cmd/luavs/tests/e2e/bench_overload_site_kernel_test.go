//go:build kernel && soak

package e2e

import (
	"math/rand/v2"
	"net/netip"
	"testing"
	"time"
)

const (
	overloadLength   = time.Minute
	overloadPatience = 10 * time.Second // of a client
	earlierFaultAge  = 80 * time.Second
)

var overloadHosts = []string{"web1", "web2", "web3", "web4"}

// An overloadSituation is a demand and a fault, which begin together and last for overloadLength.
type overloadSituation struct {
	name   string
	demand float64 // as a share of the capacity of all servers
	fault  serverFault
	struck int // servers

	// earlier is a fault that the last server has had for earlierFaultAge when the first clients come, or empty.
	earlier serverFault

	twoServers  bool
	roundRobin  bool
	pooled      bool // see connectionPool
	kernelQueue bool // see startOverloadServer
	coldReturn  bool // see restartCold
}

func (s overloadSituation) hosts() []string {
	if s.twoServers {
		return overloadHosts[:2]
	}
	return overloadHosts
}

func (s overloadSituation) scheduler() string {
	if s.roundRobin {
		return "wrr"
	}
	return "wlc"
}

// An overloadSite is one run of a situation, with servers and a port of its own.
type overloadSite struct {
	overloadSituation
	vip     netip.AddrPort
	seed    uint64
	servers []*overloadServer
}

func (l *lab) overloadSite(situation overloadSituation, seed uint64) *overloadSite {
	lastLossPort++
	vip := netip.AddrPortFrom(netip.MustParseAddrPort(vipAddr).Addr(), lastLossPort)
	s := &overloadSite{overloadSituation: situation, vip: vip, seed: seed}
	for _, host := range s.hosts() {
		s.servers = append(s.servers, startOverloadServer(l.t, l.threadsOf(host), vip.Port(), s.kernelQueue))
	}
	return s
}

// play returns the percentage of the requests that are served during the situation.
func (s *overloadSite) play(t *testing.T) float64 {
	const (
		calmDemand = 0.3
		calmLength = 5 * time.Second
	)
	l := &lab{t: t}
	random := rand.New(rand.NewPCG(s.seed, 0))
	capacity := overloadCapacity * float64(len(s.servers))
	profile := clientProfile{rate: calmDemand * capacity, timeout: overloadPatience}
	if s.pooled {
		profile.pool = &connectionPool{}
		t.Cleanup(profile.pool.close)
	}

	if s.earlier != "" {
		s.servers[len(s.servers)-1].fail(s.earlier)
		time.Sleep(earlierFaultAge)
	}

	clients := l.arrive(s.vip, profile, random.Uint64())
	phase := time.Duration(random.Float64() * float64(checkInterval))
	time.Sleep(calmLength + phase)
	failed := clients.stop()
	if failed > 0 && s.earlier == "" {
		t.Fatalf("%d requests failed before the fault", failed)
	}

	began := time.Now()
	for _, server := range s.servers[:s.struck] {
		server.fail(s.fault)
	}
	profile.rate = s.demand * capacity
	clients = l.arrive(s.vip, profile, random.Uint64())
	if s.coldReturn {
		s.restartCold(l)
	}
	time.Sleep(overloadLength - time.Since(began))
	failed = clients.stop()
	sent := int(clients.sent.Load())
	t.Logf("%s: %d of %d requests failed; in each second from %s: %v",
		s.name, failed, sent, began.Format(time.StampMilli), countsPerSecond(began, clients.failures()))
	return 100 * float64(sent-failed) / float64(sent)
}

// restartCold starts the killed servers one by one, once every load balancer has noticed their failure.
func (s *overloadSite) restartCold(l *lab) {
	const interval = 5 * time.Second
	time.Sleep(longestOutage)
	for i, host := range s.hosts()[:s.struck] {
		s.servers[i] = startOverloadServer(l.t, l.threadsOf(host), s.vip.Port(), s.kernelQueue)
		s.servers[i].coldLeft.Store(coldRequests)
		time.Sleep(interval)
	}
}

func countsPerSecond(began time.Time, events []time.Time) (counts []int) {
	for _, at := range events {
		second := int(at.Sub(began).Seconds())
		for len(counts) <= second {
			counts = append(counts, 0)
		}
		counts[second]++
	}
	return counts
}
