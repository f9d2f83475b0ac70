package control

import (
	"testing"

	"luavs/engine/control/request"
	"luavs/engine/control/survey"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

func TestAReplyCountsTheConnectionsThatWereCutOff(t *testing.T) {
	for command, want := range map[*request.Command]uint32{
		{Do: request.DoMaintenance}:                 5,
		{Do: request.DoMaintenance, Deadline: "1m"}: 0,
		{Do: request.DoDrain}:                       0,
		{Do: request.DoDrain, Deadline: "0s"}:       5,
	} {
		kernel := ipvs.NewMemory()
		withEngine(t, kernel, func(t *testing.T, e *Engine) {
			mustLoad(t, e, farm(passes))
			advance(survey.Interval)
			must(t, kernel.SetConnections(ipvstest.VIP(1), ipvstest.RIP(1), 5, 0))
			command.Server = "a"

			changed, err := e.Command(t.Context(), command.From(""))

			must(t, err)
			if got := changed[0]; got.CutOff != want || got.CutOff+got.Active != 5 {
				t.Errorf("%s with the deadline %q: got %+v, want %d of 5 cut off", command.Do, command.Deadline, got, want)
			}
		})
	}
}
