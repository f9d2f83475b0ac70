package observe

import (
	"errors"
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
		service := ipvs.Service{ServiceKey: ipvs.MarkKey(1, ipvs.INET6), Scheduler: "rr"}
		err := errors.Join(kernel.Apply([]ipvs.Change{
			{Op: ipvs.AddService, Service: service},
			{Op: ipvs.AddDestination, Service: service, Destination: ipvs.Destination{Addr: serverAt(0), Weight: 1}},
			{Op: ipvs.AddDestination, Service: service, Destination: ipvs.Destination{Addr: serverAt(1), Weight: 1}},
		})...)
		if err != nil {
			t.Fatal(err)
		}
		w := NewWatcher(kernel)
		go w.Run(t.Context())
		former, present := w.Subscribe(), w.Subscribe()
		former.Watch([]ipvs.ServiceKey{service.ServiceKey})
		present.Watch([]ipvs.ServiceKey{service.ServiceKey})
		former.Watch(nil)
		synctest.Wait()
		if err := kernel.SetConnections(service.ServiceKey, serverAt(1), 10, 0); err != nil {
			t.Fatal(err)
		}
		select {
		case <-present.Ready():
		case <-time.After(time.Second):
		}
		want := map[Signal]bool{{Service: service.ServiceKey, Server: serverAt(1), Sign: Doubt}: true}
		if got := present.Take(); !maps.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
		if again, other := present.Take(), former.Take(); len(again)+len(other) > 0 {
			t.Errorf("got %v again, and the former policy %v", again, other)
		}
	})
}

func TestARefusalConcernsTheServicesThatGiveTheServerClients(t *testing.T) {
	serves, drains := ipvs.MarkKey(1, ipvs.INET6), ipvs.MarkKey(2, ipvs.INET6)
	w := NewWatcher(nil)
	s := w.Subscribe()
	s.Watch([]ipvs.ServiceKey{serves, drains})
	w.followSubscriptions()
	w.sampler.services[serves].loads = []ipvs.Load{{Addr: serverAt(0), Weight: 1}, {Addr: serverAt(1), Weight: 1}}
	w.sampler.services[drains].loads = []ipvs.Load{{Addr: serverAt(0)}}
	w.noteRefusals(map[netip.AddrPort]bool{serverAt(0): true})
	if got, want := s.Take(), (map[Signal]bool{{serves, serverAt(0), Refusal}: true}); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
