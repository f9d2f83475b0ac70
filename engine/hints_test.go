package engine

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"luavs/ipvs"
)

func TestRemovalsAffectClientsOfBusyServicesForAWhile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var k kernelEntry
		want := func(when string, isDraining, want bool) {
			t.Helper()
			if got := k.removals.affectClients(isDraining); got != want {
				t.Errorf("%s: got %v, want %v", when, got, want)
			}
		}
		servers := []ipvs.DestinationEntry{
			{Destination: ipvs.Destination{Addr: netip.MustParseAddrPort("192.168.0.1:80")}},
		}
		k.storeReading(&ipvs.Entry{Destinations: servers})
		want("drain without clients", true, false)
		k.accept(&ipvs.Entry{})
		want("removal without clients", false, false)
		k.storeReading(&ipvs.Entry{Stats: ipvs.Stats{Connections: 1}})
		want("the counters show clients only after the removal", false, true)
		time.Sleep(strandedTimeout)
		want("long after the removal", false, false)
		k.accept(&ipvs.Entry{Destinations: servers})
		want("addition", false, false)
		want("drain", true, true)
	})
}
