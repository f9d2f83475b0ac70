package status

import (
	"fmt"
	"testing"

	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

func TestWithoutAFunctionAServerThatIsUpCountsAsSelected(t *testing.T) {
	v, srv := healthyView()
	s := OfService(v)

	s.Explain()

	want := ChoiceStatus{
		Name: "web1", Addr: srv.Destination.Addr.String(), Saw: &SeenStatus{up, 10}, Returned: new(10), Weight: 10,
	}
	expect(t, "the choices", s.Decision.Servers, []ChoiceStatus{want})
}

func TestTheRulesOfRotationExplainServersAndGuests(t *testing.T) {
	v, _ := healthyView()
	v.Members = append(v.Members, ipvs.Destination{Addr: ipvstest.RIP(2), Weight: 1})
	v.Override = func(c model.Choice) string { return fmt.Sprint("overrides ", c.ReturnedWeight()) }
	s := OfService(v)

	s.Explain()

	expect(t, "the server", s.Decision.Servers[0].Override, "overrides 10")
	expect(t, "the guest", s.Decision.Servers[1].Override, "overrides 0")
}

func TestWhyAWeightDiffersFromTheLastDecision(t *testing.T) {
	addr := ipvstest.RIP(1)
	selected := model.Choice{Addr: addr, Selected: true, Weight: 5}
	guest := model.Choice{Addr: addr, Selected: true, Weight: 5, Guest: true}
	alive := []ServerStatus{{Addr: addr.String(), State: up}}
	dead := []ServerStatus{{Addr: addr.String(), State: down, Reason: "refused"}}
	tests := []struct {
		choice  model.Choice
		servers []ServerStatus
		weight  int
		failure string
		want    string
	}{
		{selected, alive, 5, "", ""},
		{selected, dead, 0, "", "down: refused"},
		{selected, nil, 0, "", "removed from the virtual server"},
		{selected, alive, 0, "", "the next decision is pending"},
		{selected, dead, 1, "", "the next decision is pending"},
		{model.Choice{Addr: addr}, alive, 1, "error", "fallback: the function fails, and no selected server is left"},
		{guest, nil, 0, "error", "a real server is up again"},
		{selected, alive, 1, "error", "its own weight has changed"},
	}
	for _, tt := range tests {
		last := &model.DecisionRecord{At: noon, Choices: []model.Choice{tt.choice}}
		s := ServiceStatus{
			Settled: true,
			Servers: tt.servers,
			Members: []MemberStatus{{Addr: addr.String(), Weight: tt.weight}},
			Basis:   model.DecisionBasis{Function: true, LastGood: last, Error: tt.failure},
		}

		s.Explain()

		expect(t, "the reason", s.Decision.Servers[0].Override, tt.want)
		expect(t, "seen by the function", s.Decision.Servers[0].Saw != nil, !tt.choice.Guest)
	}
}
