package cli

import (
	"strings"
	"testing"
	"time"

	"luavs/cmd/luavs/internal/await"
	"luavs/engine"
	"luavs/engine/share"
)

func TestClusterDrainGoalAndStatus(t *testing.T) {
	const unknown = "cannot know whether all directors have drained it: "
	out := &engine.Mark{Kind: engine.MarkDrain, Out: time.Unix(1, 0)}
	for _, tt := range []struct {
		name                string
		mark                *engine.Mark
		progress            *share.DrainProgress
		pending, err, shown string
	}{
		{name: "finished", mark: out, progress: &share.DrainProgress{}},
		{name: "resumed", err: "it was resumed, or removed from the policy"},
		{name: "old daemon", mark: out, err: unknown + "this daemon does not report drains; upgrade it"},
		{
			name: "pending", mark: out, progress: &share.DrainProgress{Pending: []string{"lb2", "lb3"}},
			pending: "the removal continues on lb2, lb3", shown: "  drain of 10.1.0.1:80 is still in progress on lb2, lb3\n",
		},
		{
			name: "unknown", mark: out, progress: &share.DrainProgress{Unknown: []string{"lb2 has left"}},
			err: unknown + "lb2 has left", shown: "  drain of 10.1.0.1:80 is unconfirmed: lb2 has left\n",
		},
	} {
		srv := engine.ServerStatus{Addr: "10.1.0.1:80", Mark: tt.mark, ClusterDrain: tt.progress}
		s := engine.ServiceStatus{Servers: []engine.ServerStatus{srv}}
		pending, err := await.RemovedEverywhere(await.Server{ServerStatus: &srv, Service: &s, InCluster: true})
		if pending != tt.pending || (err == nil) != (tt.err == "") || err != nil && err.Error() != tt.err {
			t.Errorf("%s: got %q, %v", tt.name, pending, err)
		}
		var shown strings.Builder
		printClusterDrains(&shown, s)
		if shown.String() != tt.shown {
			t.Errorf("%s: the status shows %q, want %q", tt.name, &shown, tt.shown)
		}
	}
}
