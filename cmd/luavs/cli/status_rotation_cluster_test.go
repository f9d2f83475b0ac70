package cli

import (
	"strings"
	"testing"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/model"
	"luavs/engine/status"
)

func TestTheStatusShowsTheDrainsOfOtherDirectors(t *testing.T) {
	out := &model.AdminState{Kind: model.AdminDrain, Out: time.Unix(1, 0)}
	for _, tt := range []struct {
		name       string
		adminState *model.AdminState
		progress   *cluster.DrainProgress
		want       string
	}{
		{name: "finished", adminState: out, progress: &cluster.DrainProgress{}},
		{name: "resumed"},
		{name: "no cluster", adminState: out},
		{
			name: "pending", adminState: out, progress: &cluster.DrainProgress{Pending: []string{"lb2", "lb3"}},
			want: "  drain of 10.1.0.1:80 is still in progress on lb2, lb3\n",
		},
		{
			name: "unknown", adminState: out, progress: &cluster.DrainProgress{Unknown: []string{"lb2 has left"}},
			want: "  drain of 10.1.0.1:80 is unconfirmed: lb2 has left\n",
		},
	} {
		srv := status.ServerStatus{Addr: "10.1.0.1:80", AdminState: tt.adminState, ClusterDrain: tt.progress}
		var shown strings.Builder

		printClusterDrains(&shown, status.ServiceStatus{Servers: []status.ServerStatus{srv}})

		if shown.String() != tt.want {
			t.Errorf("%s: the status shows %q, want %q", tt.name, &shown, tt.want)
		}
	}
}

func TestTheStatusShowsWhereAClosureIsStillDraining(t *testing.T) {
	var shown strings.Builder

	printClusterDrains(&shown, status.ServiceStatus{ClusterDrain: &cluster.DrainProgress{Pending: []string{"lb2"}}})

	if want := "  drain of all servers is still in progress on lb2\n"; shown.String() != want {
		t.Errorf("the status shows %q, want %q", &shown, want)
	}
}
