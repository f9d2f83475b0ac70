package engine

import (
	"errors"
	"testing"
	"time"

	"luavs/checks"
	"luavs/engine/model"
	"luavs/ipvs"
)

// The scenarios testdata/force*.txtar cover most rules of a force.

func TestKeepDoesNotCountAForcedServerThatIsDead(t *testing.T) {
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		config := farm(passes)
		refusal := checks.Result{Outcome: checks.Fail, Cause: checks.Refused}
		config.Services[0].Servers[0].Checks = []model.Check{farmCheck(always(refusal))}
		mustLoad(t, e, config)
		advance(time.Minute)
		mustOrder(t, e, Order{Do: DoForce, Server: "a", For: "1h"})
		advance(time.Second)

		_, err := e.Order(t.Context(), Order{Do: DoDrain, Server: "b", Keep: "1"})

		if !errors.Is(err, model.ErrKeep) {
			t.Errorf("got the error %v, want %v", err, model.ErrKeep)
		}
	})
}
