package status

import (
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/engine/model/history"
)

func TestTheReasonOfAWeightNamesItsCommand(t *testing.T) {
	tests := map[string]model.Override{
		"a command":                           {},
		history.ByPolicy:                      {Owner: model.OwnerPolicy},
		"maria: leak":                         {By: "maria", Why: "leak"},
		"maria until 2026-03-01 13:00:00 UTC": {By: "maria", For: time.Hour},
	}
	for want, command := range tests {
		v, srv := healthyView()
		srv.Configured = 3
		v.Weights = []*model.OverrideRecord{{Override: command, Server: srv.Destination.Addr, Since: noon}}
		expect(t, "the reason", OfService(v).Servers[0].WeightReason, "weight 3 instead of 10, set by "+want)
	}
}

func TestTheReasonOfAWeightNamesOnlyWhatChangesIt(t *testing.T) {
	advice := check.Advice{Kind: check.SetWeight, Value: 5}
	tests := []struct {
		state             model.State
		advised, returned int
		want              string
	}{
		{up, 10, 10, ""},
		{up, 5, 5, "weight 5 from agent"},
		{up, 10, 7, "weight 7 from the policy function"},
		{down, 5, 7, ""},
	}
	for _, tt := range tests {
		v, srv := healthyView()
		srv.State = tt.state
		srv.Destination.Weight = tt.advised
		srv.Checks = []model.CheckView{{Label: "tcp"}, {Label: "agent", Advice: advice}}
		choice := model.Choice{Addr: srv.Destination.Addr, Selected: true, Weight: tt.advised}
		choice.Settings.Weight = tt.returned
		v.Basis.LastGood = &model.DecisionRecord{Choices: []model.Choice{choice}}
		expect(t, "the reason", OfService(v).Servers[0].WeightReason, tt.want)
	}
}
