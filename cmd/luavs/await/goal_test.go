package await

import (
	"errors"
	"testing"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/model"
	"luavs/engine/status"
)

const resumedError = "error: it was resumed, or removed from the policy"

var finishedDrain = &model.AdminState{Kind: model.AdminDrain, Out: time.Unix(1, 0)}

// resultText returns both results of a goal as one string.
func resultText(pending string, err error) string {
	if err != nil {
		return pending + "error: " + err.Error()
	}
	return pending
}

func TestWhatADrainWaitsFor(t *testing.T) {
	drain := &model.AdminState{Kind: model.AdminDrain}
	sticky := &model.AdminState{Kind: model.AdminDrain, Sessions: true}
	for _, tt := range []struct {
		server *status.ServerStatus
		want   string
	}{
		{nil, resumedError},
		{&status.ServerStatus{}, resumedError},
		{&status.ServerStatus{AdminState: finishedDrain}, ""},
		{&status.ServerStatus{AdminState: drain, Repairing: true}, "a remedy is still repairing it"},
		{&status.ServerStatus{AdminState: sticky, Sessions: 3}, "the removal continues while it has sticky clients (3)"},
		{&status.ServerStatus{AdminState: sticky, Active: 1}, "the removal continues, with 1 active connection"},
		{&status.ServerStatus{AdminState: drain, Sessions: 3}, "the removal continues, with 0 active connections"},
	} {
		// Without a cluster, both goals are the same.
		for name, goal := range map[string]Goal{"Removed": Removed, "RemovedEverywhere": RemovedEverywhere} {
			got := resultText(goal(Server{IndexedServer: status.IndexedServer{ServerStatus: tt.server}}))

			if got != tt.want {
				t.Errorf("%s: got %q, want %q", name, got, tt.want)
			}
		}
	}
}

func TestWhatADrainWaitsForInACluster(t *testing.T) {
	const unknown = "error: cannot know whether all directors have drained it: "
	for _, tt := range []struct {
		adminState *model.AdminState
		progress   *cluster.DrainProgress
		want       string
	}{
		{finishedDrain, &cluster.DrainProgress{}, ""},
		{nil, nil, resumedError},
		{finishedDrain, nil, unknown + "the daemon does not report its progress"},
		{finishedDrain, &cluster.DrainProgress{Pending: []string{"lb2", "lb3"}}, "the removal continues on lb2, lb3"},
		{finishedDrain, &cluster.DrainProgress{Unknown: []string{"lb2 has left"}}, unknown + "lb2 has left"},
	} {
		server := Server{InCluster: true}
		server.ServerStatus = &status.ServerStatus{AdminState: tt.adminState, ClusterDrain: tt.progress}

		got := resultText(RemovedEverywhere(server))

		if got != tt.want {
			t.Errorf("%+v: got %q, want %q", tt.progress, got, tt.want)
		}
	}
}

func TestAPlainWaitCoversTheReachableDirectorsThatGetClients(t *testing.T) {
	draining := &model.AdminState{Kind: model.AdminDrain}
	for _, tt := range []struct {
		adminState *model.AdminState
		progress   cluster.DrainProgress
		want       string
	}{
		{finishedDrain, cluster.DrainProgress{Pending: []string{"lb2"}, IsElsewhere: true}, "the removal continues on lb2"},
		{draining, cluster.DrainProgress{IsElsewhere: true}, ""},
		{finishedDrain, cluster.DrainProgress{Pending: []string{"lb1"}, Unknown: []string{"lb2 has left"}}, ""},
	} {
		server := Server{InCluster: true, director: "lb1"}
		server.ServerStatus = &status.ServerStatus{AdminState: tt.adminState, ClusterDrain: &tt.progress}
		server.Service = &status.ServiceStatus{Closure: &model.Closure{}, Servers: []status.ServerStatus{*server.ServerStatus}}

		for name, goal := range map[string]Goal{"Removed": Removed, "Closed": Closed} {
			if got := resultText(goal(server)); got != tt.want {
				t.Errorf("%s, %+v: got %q, want %q", name, tt.progress, got, tt.want)
			}
		}
	}
}

func TestAWaitThatCannotReadTheStatusReturnsTheCause(t *testing.T) {
	cause := errors.New("permission denied")

	err := stopped(t.Context(), status.ServerKey{}, "the removal continues", cause)

	if !errors.Is(err, cause) {
		t.Errorf("got %v, want %v as its cause", err, cause)
	}
}
