package engine

import (
	"testing"
	"time"

	"luavs/engine/model"
)

func TestAServiceThatIsRemovedWhileItsPolicyFunctionRunsNoLongerAwaitsTheDecision(t *testing.T) {
	config := poolConfig(2)
	config.Services[0].Drain = time.Minute
	l := idleLoop(t.Context())
	l.activate(config)
	l.runCycle()
	s := l.services.declared[config.Services[0].Spec.ServiceKey]
	s.deciding = true

	l.activate(model.Config{Name: config.Name})
	l.runCycle()

	if s.newView().Deciding {
		t.Error("the removed service is shown as waiting for a decision, which will never be applied")
	}
}
