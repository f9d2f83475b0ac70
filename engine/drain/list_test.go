package drain

import (
	"net/netip"
	"testing"
	"time"

	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/engine/schedule"
	"luavs/ipvs"
)

var (
	noon   = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	tcp    = ipvs.Service{ServiceKey: ipvs.AddrKey(ipvs.TCP, netip.MustParseAddrPort("10.0.0.1:80"))}
	server = ipvs.Destination{Addr: netip.MustParseAddrPort("192.168.0.1:80"), Weight: 3}
)

// removalInAMinute is the removal of a healthy server whose connections may stay for a minute.
var removalInAMinute = Removal{Spec: tcp, InKernel: true, Health: health.StateUp, Drain: time.Minute}

// entry is what the kernel holds: the server with a weight and connections.
func entry(weight int, active uint32) *ipvs.Entry {
	d := server
	d.Weight = weight
	return &ipvs.Entry{Service: tcp, Destinations: []ipvs.DestinationEntry{{Destination: d, Active: active}}}
}

func TestHowADrainEnds(t *testing.T) {
	isUp := func(netip.AddrPort) bool { return false }
	isDown := func(netip.AddrPort) bool { return true }
	after := func(s int) time.Time { return noon.Add(time.Duration(s) * time.Second) }
	for name, tt := range map[string]struct {
		run  func(*schedule.Queue, *List)
		want State
		why  string
	}{
		"it has connections":            {func(_ *schedule.Queue, l *List) { l.Observe(entry(3, 9), entry(0, 9), isUp, false, after(30)) }, Draining, ""},
		"its last connection has ended": {func(_ *schedule.Queue, l *List) { l.Observe(entry(3, 9), entry(0, 0), isUp, false, after(30)) }, Ending, "no connections left"},
		"a connection may still begin":  {func(_ *schedule.Queue, l *List) { l.Observe(entry(3, 0), entry(0, 0), isUp, false, after(1)) }, Draining, ""},
		"its deadline is reached":       {func(q *schedule.Queue, _ *List) { q.FireDue(after(60)) }, Ending, "deadline reached"},
		"another program deleted it":    {func(_ *schedule.Queue, l *List) { l.Observe(entry(0, 9), nil, isUp, false, after(30)) }, Ending, "no longer in the IPVS table"},
		"it stays in rotation, which postpones its deadline": {func(q *schedule.Queue, l *List) {
			l.Observe(entry(3, 9), entry(3, 9), isUp, false, after(30))
			q.FireDue(after(60))
		}, Draining, ""},
		"it stays in rotation, and goes down": {func(_ *schedule.Queue, l *List) { l.Observe(entry(3, 9), entry(3, 9), isDown, false, after(30)) }, Ending, "it is down"},
		"another program gave it a weight meanwhile": {func(_ *schedule.Queue, l *List) {
			l.Observe(entry(0, 9), entry(1, 9), isUp, false, after(30))
			l.Observe(entry(1, 9), entry(0, 0), isUp, false, after(31))
		}, Draining, ""},
		"it is a member again": {func(_ *schedule.Queue, l *List) { l.Cancel(func(netip.AddrPort) bool { return true }) }, InRotation, ""},
	} {
		t.Run(name, func(t *testing.T) {
			var q schedule.Queue
			l := NewList(&q, func() {})
			d := l.Start(server, removalInAMinute, noon)
			tt.run(&q, l)
			if l.StateOf(server.Addr) != tt.want || d.Reason() != tt.why {
				t.Errorf("state %d because %q, want %d because %q", l.StateOf(server.Addr), d.Reason(), tt.want, tt.why)
			}
			if drained := l.Finish(entry(0, 0)); len(drained) > 0 {
				t.Error("it is drained although the kernel has it")
			}
			if drained := l.Finish(nil); (len(drained) == 1) != (tt.want == Ending) {
				t.Errorf("%d are drained", len(drained))
			}
			if tt.want == Draining != (q.Len() == 1) {
				t.Errorf("%d timers are due", q.Len())
			}
		})
	}
}

func TestADestinationWithoutConnectionsIsInNoList(t *testing.T) {
	var q schedule.Queue
	l := NewList(&q, func() {})
	down := removalInAMinute
	down.Health = health.StateDown
	if l.Start(server, down, noon) != nil || l.Len() > 0 {
		t.Error("a server that is down drains")
	}
	down.Mark = model.Mark{Kind: model.MarkDrain}
	if d := l.Start(server, down, noon); d == nil || d.State() != Ending || !d.IsMarked() {
		t.Errorf("the drain of a marked server is not reported: %+v", d)
	}
}

func TestANilListIsEmpty(t *testing.T) {
	var l *List
	l.Cancel(func(netip.AddrPort) bool { return true })
	l.Observe(nil, nil, nil, false, noon)
	l.Stop()
	if l.Len() > 0 || l.StateOf(server.Addr) != InRotation || l.Draining() != nil || l.Marked() != nil || l.Finish(nil) != nil {
		t.Error("it is not empty")
	}
}
