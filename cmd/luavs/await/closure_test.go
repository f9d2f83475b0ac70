package await

import (
	"testing"

	"luavs/engine/ha/cluster"
	"luavs/engine/model"
	"luavs/engine/status"
)

func TestAVirtualServerWithoutRealServersIsReopenedOnceItServes(t *testing.T) {
	guests := []status.MemberStatus{{Addr: "10.0.0.9:80", Weight: 1, Guest: true}}
	for name, c := range map[string]struct {
		service   status.ServiceStatus
		isPending bool
	}{
		"its policy function selects other addresses": {status.ServiceStatus{Members: guests}, false},
		"it is on its sorry server":                   {status.ServiceStatus{Members: guests, Quorum: model.QuorumLost}, true},
		"it is on its sorry page":                     {status.ServiceStatus{Members: []status.MemberStatus{{Weight: 1, SorryPage: true}}}, true},
		"nothing is in rotation":                      {status.ServiceStatus{}, true},
		"it has a real server, which is out":          {status.ServiceStatus{Members: guests, Servers: []status.ServerStatus{{}}}, true},
	} {
		reading := NewReading(status.Status{})
		reading.AddWholeService(&c.service, nil)

		pending, err := Reopened(reading.server(status.ServerKey{Addr: status.AllServers}))

		if err != nil || (pending != "") != c.isPending {
			t.Errorf("%s: got %q, %v", name, pending, err)
		}
	}
}

func TestWhatAClosureWaitsForOnAllDirectors(t *testing.T) {
	const unknown = "error: cannot know whether all directors have drained it: "
	for _, tt := range []struct {
		inCluster bool
		progress  *cluster.DrainProgress
		want      string
	}{
		{false, nil, ""},
		{true, &cluster.DrainProgress{}, ""},
		{true, &cluster.DrainProgress{Pending: []string{"lb2"}}, "the removal continues on lb2"},
		{true, &cluster.DrainProgress{Unknown: []string{"lb2 has left"}}, unknown + "lb2 has left"},
		{true, nil, unknown + "the daemon does not report its progress"},
	} {
		reading := NewReading(status.Status{})
		reading.AddWholeService(&status.ServiceStatus{Closure: &model.Closure{}, ClusterDrain: tt.progress}, nil)
		reading.InCluster = tt.inCluster

		got := resultText(ClosedEverywhere(reading.server(status.ServerKey{Addr: status.AllServers})))

		if got != tt.want {
			t.Errorf("%+v: got %q, want %q", tt.progress, got, tt.want)
		}
	}
}
