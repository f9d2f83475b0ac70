package model

import (
	"testing"

	"luavs/ipvs"
)

func TestAChoiceTellsWhatThePolicyFunctionReturned(t *testing.T) {
	for name, tt := range map[string]struct {
		choice  Choice
		weight  int
		guarded bool
	}{
		"selected unchanged":      {Choice{Selected: true, Weight: 5, State: StateUp}, 5, false},
		"selected with a weight":  {Choice{Selected: true, Weight: 5, Settings: ipvs.Destination{Weight: 2}}, 2, false},
		"down and left out":       {Choice{Weight: 5, State: StateDown}, 0, false},
		"down and still selected": {Choice{Selected: true, Weight: 5, State: StateDown}, 5, true},
	} {
		expect(t, name+": weight", tt.choice.ReturnedWeight(), tt.weight)
		expect(t, name+": guarded", tt.choice.IsGuarded(), tt.guarded)
	}
}

func TestChoicesAreFoundByAddress(t *testing.T) {
	record := &DecisionRecord{Choices: []Choice{{Addr: web1, Weight: 1}, {Addr: web3, Weight: 3}}}

	expect(t, "a recorded address", record.Choice(web3), record.Choices[1])
	expect(t, "another address", record.Choice(web2), Choice{})
}
