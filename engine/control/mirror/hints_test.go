package mirror

import (
	"testing"
	"testing/synctest"
	"time"

	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

// The status hints at kernel settings that leave clients tied to a removed server, but only while that can affect
// anybody: the service must have clients, and must have lost a server recently or be about to.
func TestRemovalsAffectClientsOfBusyServicesForAWhile(t *testing.T) {
	const draining, notDraining = true, false
	oneServer := []ipvs.DestinationEntry{{Destination: ipvs.Destination{Addr: ipvstest.RIP(1)}}}

	synctest.Test(t, func(t *testing.T) {
		var entry Entry

		entry.StoreReading(&ipvs.Entry{Destinations: oneServer})
		if entry.removals.affectClients(draining) {
			t.Error("a drain without clients: got true, want false")
		}

		entry.Accept(&ipvs.Entry{})
		if entry.removals.affectClients(notDraining) {
			t.Error("a removal without clients: got true, want false")
		}

		entry.StoreReading(&ipvs.Entry{Stats: ipvs.Stats{Connections: 1}})
		if !entry.removals.affectClients(notDraining) {
			t.Error("clients that the counters show only after the removal: got false, want true")
		}

		time.Sleep(strandedTimeout)
		if entry.removals.affectClients(notDraining) {
			t.Error("long after the removal: got true, want false")
		}

		entry.Accept(&ipvs.Entry{Destinations: oneServer})
		if entry.removals.affectClients(notDraining) {
			t.Error("after a server was added: got true, want false")
		}
		if !entry.removals.affectClients(draining) {
			t.Error("a drain with clients: got false, want true")
		}
	})
}
