package simulation

import (
	"net/netip"
	"time"

	"luavs/ipvs"
)

// These features set fields of the virtual server, of its real servers, or of the vrrp.
const (
	holdDown     feature = "a hold-down"
	drainTime    feature = "a time to drain"
	ownTimes     feature = "a server with its own times"
	maxChange    feature = "max_change"
	failOpen     feature = "fail_open"
	keepTwo      feature = "keep"
	observed     feature = "passive health checks"
	persistent   feature = "persistence"
	hashed       feature = "a hashing scheduler"
	tunnelled    feature = "a tunnel"
	ownEntry     feature = "a server with its own tunnel and thresholds"
	datagrams    feature = "UDP"
	firewallMark feature = "a firewall mark"
	sorryPage    feature = "a sorry page"
	sorryURL     feature = "a sorry redirect"
	listedTier   feature = "a backup tier in the registry"
	caches       feature = "Redis servers without roles"
	checkToken   feature = "a check with a token"
	preferred    feature = "a preferred director"
	tracked      feature = "a strictly tracked service"
)

// freeSettings go with each other, and with any policy and any other setting but UDP.
var freeSettings = []feature{slowStart, holdDown, drainTime, ownTimes, maxChange, keepTwo, persistent, tunnelled, ownEntry}

// singledOut is the server that has fields of its own.
const singledOut server = 1

// featureFields has the fields that each feature adds to the virtual server, to the server singledOut, and to the vrrp.
var featureFields = map[feature]struct{ service, server, vrrp string }{
	slowStart:    {service: `slow_start = "20s",`},
	holdDown:     {service: `hold_down = { "25s", max = "40s", forget = "2m" },`},
	drainTime:    {service: `drain = "12s",`},
	maxChange:    {service: `max_change = { 1, within = "15s" },`},
	failOpen:     {service: `fail_open = true,`},
	keepTwo:      {service: `keep = 2,`},
	observed:     {service: `observe = true,`},
	persistent:   {service: `persistence = 60, persistence_netmask = 24,`},
	hashed:       {service: `scheduler_flags = { "sh-fallback", "sh-port" },`},
	tunnelled:    {service: `forward = "tunnel", tunnel = "gre",`},
	datagrams:    {service: `protocol = "udp", one_packet = true, pe = "sip",`},
	firewallMark: {service: `fwmark = 7, family = "inet",`},
	sorryPage:    {service: `sorry_page = "sorry.html",`},
	sorryURL:     {service: `sorry_redirect = "https://status.example.org/",`},
	ownTimes:     {server: `slow_start = "10s", hold_down = { "35s", max = "40s", forget = "2m" }, drain = "22s",`},
	ownEntry:     {server: `forward = "tunnel", tunnel = "ipip", upper_threshold = 100, lower_threshold = 50,`},
	preferred:    {vrrp: `prefer = "10.0.0.2",`},
	tracked:      {vrrp: `strict_track = true, track = check.lua { every = "3s", function() return input() end },`},
}

// The rest of this file says what those fields mean, so that no rule has to ask LuaVS.

const (
	longestHoldDown = 40 * time.Second
	forgetAfter     = 2 * time.Minute
	changeStep      = 15 * time.Second
	reserve         = 2
)

// times are the durations that apply to one server. Each is zero if it is not set.
type times struct{ slowStart, holdDown, drain time.Duration }

func (s site) timesOf(n server) (t times) {
	if s.singlesOut(n, ownTimes) {
		return times{slowStart: 10 * time.Second, holdDown: 35 * time.Second, drain: 22 * time.Second}
	}
	if s.has(slowStart) {
		t.slowStart = 20 * time.Second
	}
	if s.has(holdDown) {
		t.holdDown = 25 * time.Second
	}
	if s.has(drainTime) {
		t.drain = 12 * time.Second
	}
	return t
}

func (s site) singlesOut(n server, f feature) bool {
	return n == singledOut && s.has(f) && !s.hasRegistry
}

func (s site) hasSorry() bool { return s.policy.hasSorryServer || s.has(sorryPage) || s.has(sorryURL) }

func (s site) key() ipvs.ServiceKey {
	switch {
	case s.has(firewallMark):
		return ipvs.MarkKey(7, ipvs.INET)
	case s.has(datagrams):
		return ipvs.AddrKey(ipvs.UDP, s.service)
	}
	return ipvs.AddrKey(ipvs.TCP, s.service)
}

// spec returns the virtual server as the kernel must have it.
func (s site) spec() ipvs.Service {
	spec := ipvs.Service{ServiceKey: s.key(), Scheduler: "wrr"}
	if s.has(hashed) {
		flags, err := ipvs.ParseSchedFlags("sh", "sh-fallback,sh-port")
		must(err)
		spec.Scheduler, spec.SchedFlags = "sh", flags
	}
	if s.has(persistent) {
		spec.Persistence, spec.Netmask = time.Minute, netip.MustParseAddr("255.255.255.0")
	}
	if s.has(datagrams) {
		spec.OnePacket, spec.PE = true, "sip"
	}
	return spec
}

// destination returns a server as the kernel must have it.
func (s site) destination(n server, weight int) ipvs.Destination {
	to := ipvs.Destination{Addr: s.addr(n), Weight: weight}
	switch {
	case s.singlesOut(n, ownEntry):
		to.Forward, to.UpperThreshold, to.LowerThreshold = ipvs.Tunnel, 100, 50
	case s.has(tunnelled):
		to.Forward, to.Encapsulation.Type = ipvs.Tunnel, ipvs.GRE
	}
	return to
}
