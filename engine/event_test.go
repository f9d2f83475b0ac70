package engine

import (
	"testing"
	"time"

	"luavs/checks"
	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/ipvs"
)

// eventRecorder records one kind of event of one service.
type eventRecorder struct {
	kind   model.EventKind
	of     ipvs.ServiceKey
	events []model.Event
}

func (o *eventRecorder) Hears(kind model.EventKind, of ipvs.ServiceKey) bool {
	return kind == o.kind && of == o.of
}

func (o *eventRecorder) Observe(e model.Event) { o.events = append(o.events, e) }

// TestUnwantedEventsMakeNoViews has all servers of two services come up.
func TestUnwantedEventsMakeNoViews(t *testing.T) {
	c := sharingFarm(2, 3, tcpCheck(0))
	observed, other := c.Services[1].Spec.ServiceKey, c.Services[0].Spec.ServiceKey
	o := &eventRecorder{kind: model.EventUp, of: observed}
	c.Observer = o
	l := idleLoop(t.Context())
	l.activate(c)
	l.runCycle()
	for _, srv := range l.services.declared[observed].servers {
		l.monitors.Report(srv.Checks()[0], checks.Result{Outcome: checks.Pass}, time.Now())
	}
	l.runCycle()
	if len(o.events) != 3 {
		t.Errorf("%d events, want the three of one service", len(o.events))
	}
	for _, e := range o.events {
		if got := e.Service.Spec.ServiceKey; got != observed {
			t.Errorf("event %v: got the service %v, want %v", e.Kind, got, observed)
		}
		if e.Server == nil {
			t.Errorf("event %v has no server, want one", e.Kind)
		}
		if e.New != health.StateUp {
			t.Errorf("event %v: got the state %v, want up", e.Kind, e.New)
		}
	}
	for _, srv := range l.services.declared[other].servers {
		if srv.State() != health.StateUp {
			t.Errorf("a server of the other service is %v, want up", srv.State())
		}
		if srv.HasView() {
			t.Error("a server of the other service has a view, want none")
		}
	}
}
