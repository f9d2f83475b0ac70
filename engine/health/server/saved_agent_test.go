package server

import (
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/engine/model"
)

func TestAnAgentKeepsItsServerOutAfterAColdStart(t *testing.T) {
	for line, want := range map[string]model.State{
		"maint": model.StateDown, "down": model.StateDown,
		"drain": model.StateUp, "0%": model.StateUp,
		"ready": model.StateUnknown, "50%": model.StateUnknown,
	} {
		synctest.Test(t, func(t *testing.T) {
			said := checks.Agent{}.Simulate(t.Context(), check.Target{}, check.Reply{Text: line})
			saved := after(t, results(said)).Saved(nil)
			f := newFixture(t, declare(1, withChecks(1)))

			f.RestoreSuspended(&saved, time.Now())

			got := f.Checks()[0].Saved()
			expect(t, "the state after "+line, got.State, want)
			if want != model.StateUnknown {
				expect(t, "the memory", got.Memory, line)
				expect(t, "the weight after "+line, got.Advice, said.Advice)
			}
		})
	}
}
