package vrrp

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"
)

func (w *testWorker) bar(spec Spec) {
	barred := eligibility{Known: true, Barred: true, Unfit: "a tracked check is down"}
	w.input <- instructions{All: []assignment{{Spec: spec, Fitness: barred}}}
	synctest.Wait()
}

func (w *testWorker) hearBarred(spec Spec) {
	w.inbox <- spec.encodeBarred(host(3), host(2))
	w.arrived <- struct{}{}
	synctest.Wait()
}

func TestABarredDirectorKnowsWhetherThereIsAMaster(t *testing.T) {
	spec, slow := testSpec(3), testSpec(3)
	slow.Every = 10 * time.Second
	for name, c := range map[string]struct {
		eachSecond   func(*testWorker)
		wantNoMaster bool
	}{
		"it is alone":             {func(*testWorker) {}, true},
		"the other is barred too": {func(w *testWorker) { w.hearBarred(spec) }, true},
		"the other is master":     {func(w *testWorker) { w.hear(spec, usualPriority) }, false},
		"that is ineligible":      {func(w *testWorker) { w.hear(spec, unfitPriority) }, false},
		"that has a longer interval": {func(w *testWorker) {
			w.hear(slow, usualPriority)
			pass(9 * time.Second)
		}, false},
		"a stopped master has kept the VIPs": {func(w *testWorker) { w.setRivals(macOf(9)) }, false},
		"its own link is gone":               {func(w *testWorker) { w.setLinks() }, false},
	} {
		withWorker(t, func(t *testing.T, w *testWorker) {
			w.bar(spec)
			hasReported := false
			for range 20 {
				c.eachSecond(w)
				pass(time.Second)
				hasReported = hasReported || w.status().NoMaster
			}
			expect(t, name, hasReported, c.wantNoMaster)

			w.declare(spec)
			pass(10 * time.Second)
			expect(t, name+", and it is eligible again", w.status().NoMaster, false)
		})
	}
}

func TestABarredDirectorIsAliveButNoSuccessor(t *testing.T) {
	withWorker(t, func(t *testing.T, w *testWorker) {
		spec := testSpec(3)
		spec.Priority = 0
		w.becomeMaster(spec)
		w.hearBarred(spec)
		expect(t, "alive", w.lastReport.Load().All[0].Others.Alive, []netip.Addr{host(3)})
		expect(t, "has a successor", w.status().Peer.IsValid(), false)

		w.bar(spec)
		w.takeCalls("")
		pass(10 * time.Second)
		expect(t, "signs of life while it is barred", len(w.takeCalls("send 0")), 5)
	})
}

func TestAMasterThatResignsIsNotSilent(t *testing.T) {
	withWorker(t, func(t *testing.T, w *testWorker) {
		spec := testSpec(3)
		w.bar(spec)
		w.hear(spec, usualPriority)
		pass(20 * time.Second)
		expect(t, "the silent master", w.status().SilentMaster, host(3))

		w.hear(spec, noPriority)
		pass(time.Second)
		expect(t, "after it has resigned", w.status().SilentMaster, netip.Addr{})
	})
}

// A VRRP router drops a packet in silence if the ID in its header is not its own.
func TestOtherRoutersIgnoreABarredDirector(t *testing.T) {
	for _, spec := range []Spec{testSpec(2), testSpec(3)} {
		spec.ID = 200
		p := spec.encodeBarred(host(3), host(2))

		_, err := spec.decode(p)

		expect(t, "is valid for LuaVS", err == nil, true)
		expect(t, "the ID in the header", p.body[idAt], byte(0))
	}
}

func TestADirectorIsOfflineWhileItsLinkIsGone(t *testing.T) {
	withWorker(t, func(t *testing.T, w *testWorker) {
		w.becomeMaster(testSpec(3))
		expect(t, "as master", w.status().Offline, false)

		w.setLinks()
		pass(time.Second)
		expect(t, "without the link", w.status().Offline, true)

		w.setLinks(upLink("eth0", 2, "10.0.0.2/24"))
		w.bar(testSpec(3))
		pass(time.Second)
		expect(t, "with the link, but barred", w.status().Offline, false)
	})
}
