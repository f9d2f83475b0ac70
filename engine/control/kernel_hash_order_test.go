package control

import (
	"testing"

	"luavs/engine/control/mirror"
	"luavs/engine/ha/cluster"
	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// Hashing schedulers map clients to servers by the order in which the destinations were added. The directors of a
// cluster only agree on that mapping if each keeps its destinations sorted.
func TestADirectorInAClusterSortsTheDestinationsThatItFinds(t *testing.T) {
	for _, scheduler := range []string{"sh", "mh", "dh"} {
		kernel := &faultyKernel{Memory: ipvs.NewMemory()}
		onlySecond := ipvstest.Table("1 " + scheduler + ": 2=1")
		both := ipvstest.Table("1 " + scheduler + ": 1=1 2=1")
		ipvstest.MustApply(t, kernel, plan.Plan(nil, onlySecond))
		ipvstest.MustApply(t, kernel, plan.Plan(onlySecond, both))
		l := idleLoop(t.Context())
		l.useKernel(kernel)
		l.group = &cluster.Group{}

		l.sortDestinations(&service{
			env:   &l.serviceEnv,
			decl:  &model.Service{Spec: both[0].Service},
			entry: mirror.Entry{Actual: &both[0]},
			phase: phaseSettled,
		})

		if err := kernel.wantOrder(ipvstest.VIP(1), "1", "2"); err != nil {
			t.Errorf("%s: %v", scheduler, err)
		}
	}
}
