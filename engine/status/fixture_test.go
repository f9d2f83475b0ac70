package status

import (
	"reflect"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

const (
	up       = model.StateUp
	down     = model.StateDown
	draining = model.StateDraining
)

var noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// healthyView returns a virtual server whose only real server is up, and in rotation with weight 10.
func healthyView() (*model.ServiceView, *model.ServerView) {
	member := ipvs.Destination{Addr: ipvstest.RIP(1), Weight: 10}
	srv := &model.ServerView{Name: "web1", Destination: member, Declared: 10, Configured: 10, State: up, Health: up}
	v := &model.ServiceView{
		Spec:    ipvs.Service{ServiceKey: ipvstest.VIP(1)},
		Servers: []*model.ServerView{srv},
		Members: []ipvs.Destination{member},
		Settled: true,
	}
	return v, srv
}

func expect[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%s: got %+v, want %+v", what, got, want)
	}
}
