package monitor

import (
	"maps"
	"net/netip"

	"luavs/checks"
	"luavs/engine/model"
	"luavs/ipvs"
)

// Machine is the director: a [checks.Machine].
type Machine interface {
	// Addrs returns its addresses. The map does not change afterwards.
	Addrs() map[netip.Addr]bool

	// Unheard says why the director receives no packets from an address; empty if it does.
	Unheard(from netip.Addr) string
}

// refreshLocalAddrs finds out which checks test only the director, if its addresses have changed.
func (s *Set) refreshLocalAddrs() {
	if s.Machine == nil || s.isolation.rule == (model.Isolation{}) {
		return
	}
	own := s.Machine.Addrs()
	if maps.Equal(own, s.addrs) {
		return
	}
	s.addrs = own
	for _, m := range s.all {
		m.updateLocal(own)
	}
}

// updateLocal records whether a check tests only the director. A missing reply says nothing about the
// network then.
func (m *Monitor) updateLocal(own map[netip.Addr]bool) {
	m.local = m.isLocal(own)
	if m.local {
		m.outage = nil
	}
}

// isLocal reports whether a check tests only the director, which has the addresses own.
func (m *Monitor) isLocal(own map[netip.Addr]bool) bool {
	if m.staysOnDirector() {
		return true
	}
	to := m.targetAddr()
	if m.servers[0].Declared().Destination.Forward == ipvs.Local && to == m.addr().Addr() {
		return true
	}
	to = to.Unmap().WithZone("")
	return to.IsLoopback() || own[to]
}

// staysOnDirector reports whether a check is tracked, reads a file or waits for reports.
func (m *Monitor) staysOnDirector() bool {
	_, isFile := m.check.Probe.(fileBased)
	return m.check.Tracked || isFile || m.check.ReportTimeout() > 0
}

// ignoreBlockedReply makes the result of a check by a check path unknown, if it got no reply and the
// director would have dropped one.
func (s *Set) ignoreBlockedReply(m *Monitor, r checks.Result) checks.Result {
	if !m.check.ViaService || r.Cause != checks.Timeout || s.Machine == nil {
		return r
	}
	srv := m.servers[0]
	if f := srv.Declared().Destination.Forward; f != ipvs.Direct && f != ipvs.Tunnel {
		return r
	}
	if why := s.Machine.Unheard(srv.Service().Spec.Addr.Addr()); why != "" {
		r.Outcome, r.Cause, r.Reason = checks.Unknown, checks.Local, why
	}
	return r
}
