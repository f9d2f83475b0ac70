package control

import (
	"testing"
	"time"

	"luavs/engine/config"
)

func TestAServiceThatIsRemovedWhileItsPolicyFunctionRunsNoLongerAwaitsTheDecision(t *testing.T) {
	cfg := poolConfig(2)
	cfg.Services[0].Drain = time.Minute
	l := idleLoop(t.Context())
	l.activate(cfg)
	l.runCycle()
	s := l.services.declared[cfg.Services[0].Spec.ServiceKey]
	s.deciding = true

	l.activate(config.Config{Name: cfg.Name})
	l.runCycle()

	if s.newView().Deciding {
		t.Error("the removed service is shown as waiting for a decision, which will never be applied")
	}
}
