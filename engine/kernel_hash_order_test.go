package engine

import (
	"testing"

	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/engine/share"
	"luavs/engine/tabletest"
	"luavs/ipvs"
)

// Hashing schedulers map clients to servers by the order in which the destinations were added. The directors of a
// cluster only agree on that mapping if each keeps its destinations sorted.
func TestADirectorInAClusterSortsTheDestinationsThatItFinds(t *testing.T) {
	for _, scheduler := range []string{"sh", "mh", "dh"} {
		kernel := &faultyKernel{Memory: ipvs.NewMemory()}
		onlySecond := tabletest.Table("1 " + scheduler + ": 2=1")
		both := tabletest.Table("1 " + scheduler + ": 1=1 2=1")
		tabletest.MustApply(t, kernel, plan.Plan(nil, onlySecond))
		tabletest.MustApply(t, kernel, plan.Plan(onlySecond, both))
		l := idleLoop(t.Context())
		l.useKernel(kernel)
		l.group = &share.Group{}

		l.sortDestinations(&service{
			decl:        &model.Service{Spec: both[0].Service},
			kernelEntry: kernelEntry{actual: &both[0]},
			phase:       phaseSettled,
		})

		if err := kernel.wantOrder(tabletest.VIP(1), "1", "2"); err != nil {
			t.Errorf("%s: %v", scheduler, err)
		}
	}
}
