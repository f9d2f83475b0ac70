package simulate

import (
	"context"
	"net/netip"
	"time"

	"luavs/engine/ha/simnet"
	"luavs/ipvs"
	"luavs/luaapi/bind/host"
)

// A site is a world with one director, or with a pair.
type site struct {
	world
	clients clients

	// These are set before the first daemon starts. root stands for / on both directors.
	root      string
	allow     host.Permissions
	getenv    func(name string) (value string, isSet bool)
	witness   *host.SimulationHooks
	directors []*director

	// pair is nil for a lone director.
	pair *pair
}

// A pair has what connects two directors.
type pair struct {
	peers *simnet.Network

	// vipsChanged wakes [site.followVIPs].
	vipsChanged chan struct{}
}

// newSite returns a site with one director, whose policies have all permissions. It lasts until lifetime ends.
func newSite(lifetime context.Context, root string) *site {
	s := &site{root: root}
	s.behaviours, s.serverNames, s.env = map[netip.AddrPort]behaviour{}, map[netip.AddrPort]string{}, map[string]string{}
	s.lifetime, s.uses = lifetime, map[netip.AddrPort]addressUse{}
	s.tracks.checks = map[string][]string{}
	s.clients.stats, s.clients.neverEmpty = map[netip.AddrPort]presetStats{}, map[ipvs.ServiceKey]string{}
	s.getenv = s.lookupEnv
	s.allow = host.Permissions{
		Programs: host.Programs{Allowed: true}, Folders: []string{"/"}, AnyEnv: true, AnySocket: true, Routes: true,
		Networks: []netip.Prefix{netip.MustParsePrefix("0.0.0.0/0"), netip.MustParsePrefix("::/0")},
	}
	s.addDirector()
	return s
}

// makePair adds the second director. Call it before the first one starts.
func (s *site) makePair() {
	s.pair = &pair{peers: simnet.NewNetwork(), vipsChanged: make(chan struct{}, 1)}
	s.addDirector()
	first, second := s.directors[0], s.directors[1]
	first.name, second.name = "lb1", "lb2"
	first.port, second.port = simnet.NewPorts()
	go s.followVIPs()
}

// begin sets the clock, which then is at the start of the year 2000, and the time zone.
func (s *site) begin(at time.Time) {
	time.Local = at.Location()
	time.Sleep(time.Until(at))
	s.timeline.mu.Lock()
	defer s.timeline.mu.Unlock()
	s.began = at
}

// end stops all daemons as a power loss does, so that nothing more is recorded. A lone director first runs its handlers of
// stop, so that every test finds their errors.
func (s *site) end() {
	if p := s.directors[0].running(); p != nil && s.pair == nil {
		p.runStopHandlers()
	}
	for _, d := range s.directors {
		d.process.Load().kill()
	}
	for _, d := range s.directors {
		d.process.Load().awaitExit()
	}
	if s.pair != nil {
		time.Sleep(gossipLinger)
	}
}

// gossipLinger outlasts the timers of memberlist, whose goroutines wait for them even after a shutdown.
const gossipLinger = time.Minute

// mocks returns what takes the place of the outside for the policies of a daemon, or for the test itself if that is nil.
func (s *site) mocks(p *process) *host.Mocks {
	outside := outside{&s.world, p}
	return &host.Mocks{HTTP: outside, Dial: outside.dial, Call: outside.call, Env: s.getenv, Root: s.root, SuppliesDocuments: true}
}
