package control

import (
	"testing"

	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

func TestAReplyCountsTheConnectionsThatWereCutOff(t *testing.T) {
	for order, want := range map[Order]uint32{
		{Do: DoMaintenance}:                 5,
		{Do: DoMaintenance, Deadline: "1m"}: 0,
		{Do: DoDrain}:                       0,
		{Do: DoDrain, Deadline: "0s"}:       5,
	} {
		kernel := ipvs.NewMemory()
		withEngine(t, kernel, func(t *testing.T, e *Engine) {
			mustLoad(t, e, farm(passes))
			advance(surveyInterval)
			must(t, kernel.SetConnections(ipvstest.VIP(1), ipvstest.RIP(1), 5, 0))
			order.Server = "a"

			changed, err := e.Order(t.Context(), order)

			must(t, err)
			if got := changed[0]; got.CutOff != want || got.CutOff+got.Active != 5 {
				t.Errorf("%s with the deadline %q: got %+v, want %d of 5 cut off", order.Do, order.Deadline, got, want)
			}
		})
	}
}
