package library_test

import (
	"testing"

	"luavs/engine/model"
)

// The floor is the number of servers and the total weight that must stay in rotation, whichever servers are suspected.
func TestADecisionHasTheFloorThatItsPolicyImplies(t *testing.T) {
	// The servers are in the notation of decisionCase: a letter, a weight, and "-" for a server that is down.
	const (
		allUp   = "a1 b1 c1 d1 e1"
		twoDown = "a1 b1 c1 d1- e1-"
	)
	tests := []struct {
		policy, servers string
		want            model.Floor
	}{
		{`function(vs) return vs:up(), { keep = 2, keep_weight = 7 } end`, allUp, model.Floor{Servers: 2, Weight: 7}},
		{`policy.standard { minimum_up = 4 }`, allUp, model.Floor{Servers: 4, Weight: 1, FullWeights: true}},
		{`policy.standard { max_ejection = "20%" }`, allUp, model.Floor{Servers: 4, Weight: 1, FullWeights: true}},
		{`policy.standard { panic = "70%" }`, allUp, model.Floor{Servers: 4, Weight: 1, FullWeights: true}},
		{`policy.standard { panic = "70%" }`, twoDown, model.Floor{Servers: 5, Weight: 1, FullWeights: true}},
		{`policy.standard { quorum = 4, hysteresis = 1 }`, allUp, model.Floor{Weight: 3, FullWeights: true}},
		{`policy.standard { quorum = 4 }`, twoDown, model.Floor{}},
		{
			policy:  `policy.weighted { function() return 100 end, over = policy.standard { quorum = 4 } }`,
			servers: "a1 b1 c2 d5 e5",
			want:    model.Floor{Servers: 3},
		},
		{
			policy:  `policy.blue_green { blue = { a, b, c }, green = { d, e }, active = "blue", minimum_up = 2 }`,
			servers: allUp,
			want:    model.Floor{Servers: 2},
		},
	}
	for _, tt := range tests {
		service := loadLetterService(t, "policy = "+tt.policy)
		view := letterView(t, service, tt.servers, "")

		got := mustDecide(t, service, view).Floor

		if got != tt.want {
			t.Errorf("%s with %s: got %+v, want %+v", tt.policy, tt.servers, got, tt.want)
		}
	}
}

func TestAServerInSlowStartCountsInFullWhenAQuorumBecomesANumberOfServers(t *testing.T) {
	service := loadLetterService(t, `policy = policy.weighted { function() return 5 end, over = policy.standard { quorum = 18 } }`)
	view := letterView(t, service, "a1 b9 c9", "")
	view.Servers[0].WithheldWeight = 8

	got := mustDecide(t, service, view).Floor

	if want := (model.Floor{Servers: 2}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
