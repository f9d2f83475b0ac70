package registrytest_test

import (
	"net/netip"
	"sync/atomic"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
)

// A recorder is a simulated kernel that notices every change, however briefly it lasts.
type recorder struct {
	*ipvs.Memory
	added    chan addition
	removals atomic.Int64 // including changes to weight 0
}

type addition struct {
	addr netip.AddrPort
	at   time.Time
}

func newRecorder() *recorder {
	return &recorder{Memory: ipvs.NewMemory(), added: make(chan addition, model.MaxMembers)}
}

func (r *recorder) Apply(changes []ipvs.Change) []error {
	errs := r.Memory.Apply(changes)
	for _, c := range changes {
		switch {
		case c.Op == ipvs.AddDestination:
			r.added <- addition{c.Destination.Addr, time.Now()}
		case c.Op == ipvs.DelService, c.Op == ipvs.DelDestination, c.Op == ipvs.SetDestination && c.Destination.Weight == 0:
			r.removals.Add(1)
		}
	}
	return errs
}

// nextAdded waits for the next destination that is added.
func (r *recorder) nextAdded(t testing.TB) (a addition) {
	select {
	case a = <-r.added:
	case <-time.After(servertest.Patience):
		t.Fatal("a server was not added")
	}
	return a
}
