package vrrp

import (
	"net/netip"
	"testing"
	"time"

	"luavs/engine/model/history"
)

// startWithPeers returns a set that has long had the vrrp "web", and gets its reports from the test.
func startWithPeers(saved history.Saver) *Set {
	s := NewSet(Options{Saver: forgetful{}, Peers: saved})
	s.declared["web"] = &declared{Spec: Spec{Name: "web", ID: 1}}
	return s
}

// statusAfter returns the status of "web" after a report about the other directors.
func statusAfter(s *Set, others attendance) Status {
	s.noteSnapshots([]snapshot{{Status: Status{Name: "web"}, Others: others}})
	return s.StatusOf("web")
}

func alive(all ...netip.Addr) attendance { return attendance{Alive: all} }

func TestADirectorIsMissedUnlessItHasStoppedCleanly(t *testing.T) {
	a, b := host(3), host(4)
	s := startWithPeers(nil)
	for _, step := range []struct {
		name    string
		others  attendance
		missing []netip.Addr
		lost    netip.Addr
	}{
		{name: "alone from the start"},
		{name: "three directors", others: alive(a, b)},
		{name: "one crashes", others: alive(a), missing: []netip.Addr{b}},
		{name: "the other too", missing: []netip.Addr{b, a}, lost: a},
		{name: "both return", others: alive(a, b)},
		{name: "one stops", others: attendance{Alive: []netip.Addr{a}, Stopped: []netip.Addr{b}}},
		{name: "the other stops too", others: attendance{Stopped: []netip.Addr{a, b}}},
		{name: "the worker restarts"},
	} {
		got := statusAfter(s, step.others)

		expect(t, step.name+": missing", got.Missing, step.missing)
		expect(t, step.name+": lost", got.LostPeer, step.lost)
		expect(t, step.name+": heard", got.Heard, step.others.Alive)
	}
}

func TestARestartRemembersThePeer(t *testing.T) {
	saved := newDisk()
	s := startWithPeers(saved)
	both := alive(host(3), host(4))
	for _, others := range []attendance{both, both, alive()} {
		statusAfter(s, others)
	}
	expect(t, "writes", saved.writes, 1)

	s = startWithPeers(saved)

	expect(t, "lost peer", statusAfter(s, alive()).LostPeer, host(4))
}

func TestWhenASavedPeerIsLost(t *testing.T) {
	for _, tt := range []struct {
		name, record string
		priority     uint8
		declaredAt   time.Time
		want         netip.Addr
	}{
		{name: "the record of 0.5.0", record: `["10.0.0.4","10.0.0.3"]`, want: host(3)},
		{name: "with keepalived, whose backups are silent", record: `["10.0.0.3"]`, priority: 100},
		{name: "before it could be heard", record: `["10.0.0.3"]`, declaredAt: time.Now().Add(time.Hour)},
	} {
		saved := newDisk()
		saved.records["web"] = []byte(tt.record)
		s := startWithPeers(saved)
		s.declared["web"].Spec.Priority = tt.priority
		s.declared["web"].since = tt.declaredAt

		got := statusAfter(s, alive())

		expect(t, tt.name, got.LostPeer, tt.want)
	}
}

func TestAStoppedDirectorIsExpectedBack(t *testing.T) {
	running := alive(host(3))
	stopped := attendance{Stopped: running.Alive}
	silent := attendance{}
	saved := newDisk()

	s := startWithPeers(saved)
	expect(t, "stops while it runs", len(statusAfter(s, running).Stopped), 0)
	expect(t, "stops after its stop", len(statusAfter(s, stopped).Stopped), 1)

	s = startWithPeers(saved)
	expect(t, "stops after a restart", len(statusAfter(s, silent).Stopped), 1)
	expect(t, "stops after its return", len(statusAfter(s, running).Stopped), 0)
	expect(t, "stops after its crash", len(statusAfter(s, silent).Stopped), 0)
	expect(t, "stops after another stop", len(statusAfter(s, stopped).Stopped), 1)

	s.ForgetPeer("web")
	expect(t, "stops after a resume", len(statusAfter(s, stopped).Stopped), 0)
	expect(t, "saved records after a resume", len(saved.records), 0)
}

func TestOnlySoManyAbsentDirectorsAreRemembered(t *testing.T) {
	var many []netip.Addr
	for n := range byte(maxOthers + 1) {
		many = append(many, host(n))
	}
	s := startWithPeers(nil)

	statusAfter(s, alive(many...))
	expect(t, "missing directors", statusAfter(s, alive()).Missing, many[1:])

	statusAfter(s, alive(many...))
	expect(t, "stopped directors", len(statusAfter(s, attendance{Stopped: many}).Stopped), maxOthers)
}

func TestAStopOpensAsVersion060SavedIt(t *testing.T) {
	saved := newDisk()
	saved.records["stopped/web"] = []byte(`{"10.0.0.3":"2026-01-02T03:04:05Z"}`)

	stopped := statusAfter(startWithPeers(saved), attendance{}).Stopped

	expect(t, "time of the stop", stopped[host(3)].Format(time.RFC3339), "2026-01-02T03:04:05Z")
}
