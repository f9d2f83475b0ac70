package control

import (
	"testing"

	"luavs/engine/model"
	"luavs/ipvs"
)

// eventRecorder is a [model.Observer] that subscribes to one kind of event of one service, and records those events.
type eventRecorder struct {
	kind    model.EventKind
	service ipvs.ServiceKey
	events  []model.Event
}

func (r *eventRecorder) Hears(kind model.EventKind, key ipvs.ServiceKey) bool {
	return kind == r.kind && key == r.service
}

func (r *eventRecorder) Observe(e model.Event) { r.events = append(r.events, e) }

// An event carries a view, which is an immutable copy of its server. Building one costs time and memory.
func TestEventsAndTheirViewsAreOnlyMadeForASubscriber(t *testing.T) {
	const serversOfEach = 3
	config := sharingFarm(2, serversOfEach, tcpCheck(0))
	ignored := config.Services[0].Spec.ServiceKey
	subscribed := config.Services[1].Spec.ServiceKey
	recorder := &eventRecorder{kind: model.EventUp, service: subscribed}
	config.Observer = recorder
	l := idleLoop(t.Context())
	l.activate(config)
	l.runCycle()

	// Both services share their checks, so these results bring up the servers of both.
	l.reportPasses(l.services.declared[subscribed].roster.Listed())
	l.runCycle()

	if got := len(recorder.events); got != serversOfEach {
		t.Errorf("got %d events, want %d", got, serversOfEach)
	}
	for _, e := range recorder.events {
		if got := e.Service.Spec.ServiceKey; got != subscribed {
			t.Errorf("event %v: got the service %v, want %v", e.Kind, got, subscribed)
		}
		if e.Server == nil {
			t.Errorf("event %v has no server, want one", e.Kind)
		}
		if e.New != model.StateUp {
			t.Errorf("event %v: got the state %v, want up", e.Kind, e.New)
		}
	}
	for _, srv := range l.services.declared[ignored].roster.Listed() {
		if srv.State() != model.StateUp {
			t.Errorf("a server of the other service is %v, want up", srv.State())
		}
		if srv.HasView() {
			t.Error("a server of the other service has a view, want none")
		}
	}
}
