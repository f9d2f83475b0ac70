package vrrp

import (
	"testing"
	"time"

	"luavs/engine/model/history"
)

func TestWhichChangesArePlanned(t *testing.T) {
	spec := testSpec(3)
	hearing := func(priorities ...uint8) func(*testWorker) {
		return func(w *testWorker) {
			w.declare(spec)
			for _, priority := range priorities {
				pass(time.Second)
				w.hear(spec, priority)
			}
		}
	}
	asMaster := func(next assignment) func(*testWorker) {
		return func(w *testWorker) {
			w.becomeMaster(spec)
			next.Spec = spec
			w.input <- instructions{All: []assignment{next}}
		}
	}
	for name, c := range map[string]struct {
		script    func(*testWorker)
		kind      history.Kind
		isPlanned bool
	}{
		"a start":                 {hearing(), history.Master, true},
		"the master stops":        {hearing(usualPriority, noPriority), history.Master, true},
		"the master gives way":    {hearing(usualPriority, unfitPriority), history.Master, true},
		"the master falls silent": {hearing(usualPriority), history.Master, false},
		"a yield":                 {asMaster(assignment{Yield: Yield{Since: time.Now()}}), history.Unfit, true},
		"a fault":                 {asMaster(assignment{Fitness: eligibility{Unfit: "broken"}}), history.Unfit, false},
	} {
		withWorker(t, func(t *testing.T, w *testWorker) {
			c.script(w)
			pass(10 * time.Second)

			expect(t, name+": the last event", w.lastEvent.Load().Kind, c.kind)
			expect(t, name+": is planned", w.lastEvent.Load().IsPlanned, c.isPlanned)
		})
	}
}
