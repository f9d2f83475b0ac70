package summary

import (
	"encoding/json"
	"testing"

	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/assess"
)

// luavs fit gets its rows as JSON, which leaves out the list of problems.
func TestOnlyAnOutageMakesAVirtualServerUnfitAfterJSON(t *testing.T) {
	down := status.ServiceStatus{Name: "db", Settled: true, Servers: []status.ServerStatus{{State: model.StateDown, Failed: true}}}
	splitBrain := status.ServiceStatus{
		Name: "db", Settled: true,
		Servers: []status.ServerStatus{{Addr: "192.168.0.1:80", State: model.StateUp, Serving: true, Serves: 1}},
		Members: []status.MemberStatus{{Addr: "192.168.0.1:80", Weight: 1}},
	}
	splitBrain.Reported = []problem.Problem{problem.New(problem.SplitBrain, "two primaries")}

	for service, wantUnfit := range map[*status.ServiceStatus]bool{&down: true, &splitBrain: false} {
		text, _ := json.Marshal(View{Rows: []ServiceSummary{OfService("db.lua", service)}})
		var received View
		if err := json.Unmarshal(text, &received); err != nil {
			t.Fatal(err)
		}

		why, _ := received.WhyUnfit("db")

		if isUnfit := why != ""; isUnfit != wantUnfit || received.Rows[0].Condition != assess.Bad {
			t.Errorf("got the reason %q, want a bad condition with unfit = %v: %s", why, wantUnfit, text)
		}
	}
}
