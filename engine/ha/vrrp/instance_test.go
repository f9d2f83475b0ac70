package vrrp

import (
	"fmt"
	"net/netip"
	"syscall"
	"testing"
	"time"

	"luavs/engine/model/history"
)

// firewalledConn refuses to send.
type firewalledConn struct{ silentConn }

func (firewalledConn) send(packet) error { return syscall.EPERM }

// Beside keepalived, a backup sends nothing that could succeed and end the problem.
func TestAFailedAdvertIsAProblemUntilTheDirectorHasStoppedSending(t *testing.T) {
	now := time.Now()
	in := newTestInstance(testSpec(3), host(5))
	in.socket = &sharedSocket{conn: firewalledConn{}}
	in.machine.send(usualPriority)
	in.advertise(now)

	in.reportProblems(now.Add(in.Spec.Every))
	expectText(t, "problem between two adverts", in.problems[sendProblem], "operation not permitted")

	in.reportProblems(now.Add(complaintTime))
	expect(t, "problem a minute after the last", in.problems[sendProblem], "")
}

// newTestInstance returns an instance that only the test steps. Its holder has found nothing to adopt.
func newTestInstance(spec Spec, self netip.Addr) *instance {
	in := newInstance(newLoop(simulated{}), assignment{Spec: spec})
	in.group = &group{}
	in.site.self = self
	in.machine.rules = spec.rules(self)
	in.holding = holding{adopted: true, wishes: make(chan wish, 1)}
	return in
}

// A wire is a conn that passes what is sent to an instance.
type wire struct {
	silentConn
	to *instance
}

func (w wire) send(p packet) error {
	w.to.receive(time.Now(), p)
	return nil
}

func TestAFarewellTellsACleanStopFromACrash(t *testing.T) {
	withMark := testSpec(2)
	withMark.Password = "1234" + farewellMark
	for name, spec := range map[string]Spec{"v3": testSpec(3), "v2": testSpec(2), "mark in the password": withMark} {
		t.Run(name, func(t *testing.T) {
			start := time.Now()
			survivor := newTestInstance(spec, host(3))
			leaver := newTestInstance(spec, host(2))
			leaver.socket = &sharedSocket{conn: wire{to: survivor}}
			onlyLeaver := []netip.Addr{host(2)}

			leaver.machine.send(noPriority)
			leaver.act(start)
			later := time.Now().Add(time.Minute)
			expect(t, "after a greeting", survivor.attendance(start), attendance{Alive: onlyLeaver})
			expect(t, "after a silence", survivor.attendance(later), attendance{})

			leaver.end = exits
			leaver.act(start)
			expect(t, "after a clean stop", survivor.attendance(later), attendance{Stopped: onlyLeaver})
		})
	}
}

func TestABackupKnowsWhetherItsMasterIsEligible(t *testing.T) {
	now := time.Now()
	in := newTestInstance(testSpec(3), host(2))
	in.isElecting = true
	for _, priority := range []uint8{usualPriority, unfitPriority, usualPriority} {
		in.machine.receive(now, advert{from: host(3), priority: priority, every: time.Second})

		got := in.snapshot(now).Status.MasterIsUnfit
		expect(t, fmt.Sprint("ineligible with priority ", priority), got, priority == unfitPriority)
	}
}

func TestWhenARenewalIsDue(t *testing.T) {
	for _, tt := range []struct {
		name          string
		holds         bool
		outcome       outcome
		lifetime, age time.Duration
		want          bool
	}{
		{name: "too early", holds: true, lifetime: time.Minute, age: 15*time.Second - 1},
		{name: "a quarter of the lifetime", holds: true, lifetime: time.Minute, age: 15 * time.Second, want: true},
		{name: "too early without a lifetime", holds: true, age: time.Second},
		{name: "a backup", age: time.Hour},
		{name: "a backup with a problem", outcome: outcome{problem: "stuck"}, age: time.Hour, want: true},
	} {
		in := newTestInstance(Spec{Lifetime: tt.lifetime}, host(2))
		in.machine.holds = tt.holds
		in.outcome = tt.outcome

		expect(t, tt.name, in.isRenewalDue(in.wishedAt.Add(tt.age)), tt.want)
	}
}

func TestOnlyARepeatedMasterEventIsAReturn(t *testing.T) {
	in := newTestInstance(testSpec(3), host(2))
	in.machine.hold("why")
	in.outcome.holds = true
	returns := actions{repeatMaster: true, sawReturn: true}

	for _, out := range []actions{returns, {}, returns, {repeatMaster: true}} {
		in.machine.out = out
		in.reportState()
	}

	first := event{Name: "web", Kind: history.Master, Reason: "why", IsPlanned: true}
	plain := event{Name: "web", Kind: history.Master, Reason: "why"}
	repeated := event{Name: "web", Kind: history.Master, Reason: "why", IsReturn: true}
	expect(t, "events", in.loop.events, []event{first, repeated, plain})
}

func TestOneDifferingDirectorIsReportedUntilItAgrees(t *testing.T) {
	in := newTestInstance(testSpec(3), host(2))
	in.noteDifference(time.Now(), host(3), "it differs")

	in.noteDifference(time.Now(), host(4), "")
	expect(t, "problems if another agrees", in.openProblems(), []string{"it differs"})

	in.noteDifference(time.Now(), host(3), "")
	expect(t, "problems once it agrees", in.openProblems(), nil)
}

func TestManySendersTakeLimitedMemory(t *testing.T) {
	in := newTestInstance(testSpec(3), host(99))

	for n := range byte(maxOthers + 1) {
		now := time.UnixMilli(int64(n))
		in.roster.hear(now, host(n), false)
		in.machine.noteOther(now, host(n))
	}

	expect(t, "oldest director in the roster", in.roster.directors()[0], host(1))
	expect(t, "directors that take turns", len(in.machine.others), maxOthers)
}

func TestAStateIsReportedOnlyOnceItIsAppliedAndSettled(t *testing.T) {
	for _, tt := range []struct {
		name       string
		role       role
		isInKernel bool
		wantEvents int
	}{
		{"before the kernel has the VIPs", master, false, 0},
		{"while it listens with the VIPs", backup, true, 0},
		{"as a master with the VIPs", master, true, 1},
	} {
		in := newTestInstance(testSpec(3), host(2))
		in.machine.role = tt.role
		in.machine.holds = true
		in.outcome.holds = tt.isInKernel

		in.reportState()

		expect(t, "events "+tt.name, len(in.loop.events), tt.wantEvents)
	}
}

func TestOnlyAMasterWithVIPsPulses(t *testing.T) {
	for _, tt := range []struct {
		name string
		spec Spec
		age  time.Duration
		want bool
	}{
		{"too early", testSpec(3), pulseEvery - 1, false},
		{"when it is due", testSpec(3), pulseEvery, true},
		{"without VIPs", Spec{ID: 51}, pulseEvery, false},
	} {
		in := newTestInstance(tt.spec, host(2))
		in.machine.holds = true
		now := in.loop.pulsedAt.Add(tt.age)

		in.updateHolder(now)

		expect(t, "pulses "+tt.name, in.loop.pulsedAt.Equal(now), tt.want)
	}
}

func TestAnInstanceWithoutVIPsNeedsTheInterfaceOfItsAdverts(t *testing.T) {
	in := newTestInstance(Spec{ID: 51, Interface: "eth0"}, host(2))

	in.site.update(in.Spec, links{}, nil)

	expect(t, "ineligibility", in.ownEligibility().Unfit, "there is no interface eth0")
}

func TestOnlyTheBeginningOfAProblemIsAnEvent(t *testing.T) {
	in := newTestInstance(testSpec(3), host(2))

	for _, text := range []string{"broken", "broken", ""} {
		in.setProblem(sendProblem, text)
	}

	expect(t, "events", in.loop.events, []event{{Name: "web", Kind: history.Problem, Reason: "broken"}})
}
