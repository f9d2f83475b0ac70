package drain

import (
	"net/netip"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/ipvs"
)

var (
	noon   = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	tcp    = ipvs.Service{ServiceKey: ipvs.AddrKey(ipvs.TCP, netip.MustParseAddrPort("10.0.0.1:80"))}
	server = ipvs.Destination{Addr: netip.MustParseAddrPort("192.168.0.1:80"), Weight: 3}
)

// removalInAMinute is the removal of a healthy server whose connections may stay for a minute.
var removalInAMinute = Removal{Spec: tcp, InKernel: true, Health: model.StateUp, Drain: time.Minute}

// entry is what the kernel holds: the server with a weight and connections.
func entry(weight int, active uint32) *ipvs.Entry {
	d := server
	d.Weight = weight
	return &ipvs.Entry{Service: tcp, Destinations: []ipvs.DestinationEntry{{Destination: d, Active: active}}}
}

// A drainRig has a list with one drain, which began at noon and may take a minute.
type drainRig struct {
	timers schedule.Queue
	list   *List
	drain  *Drain
}

func newDrainRig() *drainRig {
	r := &drainRig{}
	r.list = NewList(&r.timers, func() {})
	r.drain = r.list.Start(server, removalInAMinute, noon)
	return r
}

// A reading is what the kernel holds some time after noon, and what it held at the reading before.
type reading struct {
	after        time.Duration
	was, is      *ipvs.Entry
	isServerDown bool
}

func (r *drainRig) observe(next reading) {
	const isSticky = false
	isDown := func(netip.AddrPort) bool { return next.isServerDown }
	r.list.Observe(next.was, next.is, isDown, isSticky, noon.Add(next.after))
}

// An outcome is what has become of the drain of a rig.
type outcome struct {
	state  State
	reason string

	// drained counts the drains that finish once the kernel has lost the server, and timers the deadlines left then.
	drained, timers int
}

func (r *drainRig) wantOutcome(t *testing.T, want outcome) {
	t.Helper()
	got := outcome{state: r.list.StateOf(server.Addr), reason: r.drain.Reason()}
	tooEarly := r.list.Finish(entry(0, 0))
	if len(tooEarly) > 0 {
		t.Error("the server is drained although the kernel has it")
	}
	got.drained = len(r.list.Finish(nil))
	got.timers = r.timers.Len()
	if got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestHowADrainEnds(t *testing.T) {
	const halfway = 30 * time.Second
	var (
		servingBusy  = entry(3, 9)
		servingIdle  = entry(3, 0)
		drainingBusy = entry(0, 9)
		drainingIdle = entry(0, 0)
		reweighted   = entry(1, 9)
	)
	continues := outcome{state: Draining, timers: 1}
	endsBecause := func(reason string) outcome { return outcome{state: Ending, reason: reason, drained: 1} }

	tests := []struct {
		name         string
		readings     []reading
		minutePasses bool
		want         outcome
	}{
		{
			name:     "it has connections",
			readings: []reading{{after: halfway, was: servingBusy, is: drainingBusy}},
			want:     continues,
		},
		{
			name:     "its last connection has ended",
			readings: []reading{{after: halfway, was: servingBusy, is: drainingIdle}},
			want:     endsBecause("no connections left"),
		},
		{
			name:     "a connection may still begin",
			readings: []reading{{after: time.Second, was: servingIdle, is: drainingIdle}},
			want:     continues,
		},
		{
			name:         "its deadline is reached",
			minutePasses: true,
			want:         endsBecause("deadline reached"),
		},
		{
			name:     "another program deleted it",
			readings: []reading{{after: halfway, was: drainingBusy, is: nil}},
			want:     endsBecause("no longer in the IPVS table"),
		},
		{
			name:         "it stays in rotation, which postpones its deadline",
			readings:     []reading{{after: halfway, was: servingBusy, is: servingBusy}},
			minutePasses: true,
			want:         continues,
		},
		{
			name:     "it stays in rotation, and goes down",
			readings: []reading{{after: halfway, was: servingBusy, is: servingBusy, isServerDown: true}},
			want:     endsBecause("it is down"),
		},
		{
			name: "another program gave it a weight meanwhile",
			readings: []reading{
				{after: halfway, was: drainingBusy, is: reweighted},
				{after: halfway + time.Second, was: reweighted, is: drainingIdle},
			},
			want: continues,
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			r := newDrainRig()

			for _, next := range tt.readings {
				r.observe(next)
			}
			if tt.minutePasses {
				r.timers.FireDue(noon.Add(time.Minute))
			}

			r.wantOutcome(t, tt.want)
		})
	}
}

func TestTheDrainOfAServerThatIsAMemberAgainIsCancelled(t *testing.T) {
	r := newDrainRig()
	isMember := func(netip.AddrPort) bool { return true }

	r.list.Cancel(isMember)

	r.wantOutcome(t, outcome{state: InRotation})
}

func TestADestinationWithoutConnectionsIsInNoList(t *testing.T) {
	var q schedule.Queue
	l := NewList(&q, func() {})
	down := removalInAMinute
	down.Health = model.StateDown
	d := l.Start(server, down, noon)
	if d != nil || l.Len() > 0 {
		t.Error("a server that is down drains")
	}
	down.AdminState = model.AdminState{Kind: model.AdminDrain}
	d = l.Start(server, down, noon)
	if d == nil || d.State() != Ending || !d.IsTakenOut() {
		t.Errorf("the drain of a marked server is not reported: %+v", d)
	}
}

func TestANilListIsEmpty(t *testing.T) {
	const isSticky = false
	var l *List
	l.Cancel(func(netip.AddrPort) bool { return true })
	l.Observe(nil, nil, nil, isSticky, noon)
	l.Stop()
	drained := l.Finish(nil)

	if l.Len() > 0 || l.StateOf(server.Addr) != InRotation {
		t.Errorf("got %d drains and the state %d, want none and a server in rotation", l.Len(), l.StateOf(server.Addr))
	}
	if l.Draining() != nil || l.TakenOut() != nil || drained != nil {
		t.Errorf("got %v draining, %v marked and %v drained, want none", l.Draining(), l.TakenOut(), drained)
	}
}
