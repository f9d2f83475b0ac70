package passive

import (
	"maps"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"luavs/ipvs"
)

func TestSignalsGoToThePolicyThatHasTheService(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		kernel := ipvs.NewMemory()
		key := addService(t, kernel, 1)
		w := NewWatcher(kernel)
		go w.Run(t.Context())
		former, present := w.Subscribe(), w.Subscribe()
		former.Watch(watching(key))
		present.Watch(watching(key))
		former.Watch(nil)
		synctest.Wait()

		if err := kernel.SetConnections(key, serverAt(1), 10, 0); err != nil {
			t.Fatal(err)
		}
		select {
		case <-present.Ready():
		case <-time.After(time.Second):
		}

		want := map[Signal]bool{{Service: key, Server: serverAt(1), Sign: Doubt}: true}
		if got := present.Take(); !maps.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
		if got := present.Take(); len(got) > 0 {
			t.Errorf("got %v a second time, want nothing", got)
		}
		if got := former.Take(); len(got) > 0 {
			t.Errorf("the former policy got %v, want nothing", got)
		}
	})
}

func TestARefusalConcernsTheServicesThatGiveTheServerClients(t *testing.T) {
	serves, drains := ipvs.MarkKey(1, ipvs.INET6), ipvs.MarkKey(2, ipvs.INET6)
	w := NewWatcher(nil)
	s := w.Subscribe()
	s.Watch(watching(serves, drains))
	w.followSubscriptions()
	w.sampler.services[serves].loads = []ipvs.Load{{Addr: serverAt(0), Weight: 1}, {Addr: serverAt(1), Weight: 1}}
	w.sampler.services[drains].loads = []ipvs.Load{{Addr: serverAt(0)}}

	w.signalRefusals(map[netip.AddrPort]bool{serverAt(0): true})

	want := map[Signal]bool{{Service: serves, Server: serverAt(0), Sign: Refusal}: true}
	if got := s.Take(); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
