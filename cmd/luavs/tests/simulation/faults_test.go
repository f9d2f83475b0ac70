package simulation

import (
	"testing"

	"luavs/internal/testkit/servertest"
)

// A fault is a bug of LuaVS that the simulator has found from a seed, without steps that were written for it.
type fault struct {
	what string
	rule rule
	seed uint64

	// isComplicated is true if the fault needs the complications of its seed. A new complication changes those, so such
	// a fault also has a test beside its fix.
	isComplicated bool
}

var allFaults = []fault{
	{what: "the commands of two owners are applied in a different order on each director", rule: obeyed, seed: 72},
	{what: "a command is lost for an absent director if the others delete its server", rule: obeyed, seed: 14},
	{what: "a file that is missing for a moment loses its commands", rule: obeyed, seed: 28},
	{what: "a full primary is removed", rule: served, seed: 34},
	{what: "two rolls work on the same server", rule: harmless, seed: 343},
	{what: "the last verdict of a failed registry keeps the only healthy server out", rule: served, seed: 217},
	{what: "a roll begins to update a server that a remedy is repairing", rule: harmless, seed: 294},
	{what: "a caught error is no string", rule: obeyed, seed: 8},
	{what: "logging an error with its reason raises another", rule: obeyed, seed: 15},
	{what: "a loop in a set-up handler keeps an interrupted roll from resuming its server", rule: obeyed, seed: 749},
	{what: "the status does not say why a weight is 0", rule: truthful, seed: 6},
	{what: "a director in charge that cannot reach the receiver silences the others", rule: truthful, seed: 47},
	{what: "the alert of a director that was cut off is never resolved", rule: truthful, seed: 7119},
	{what: "a failover between two renames leaves an alert open", rule: truthful, seed: 7793, isComplicated: true},
	{what: "a replica that the kernel fails to remove is called down", rule: truthful, seed: 7898, isComplicated: true},
	{what: "a remedy acts on a failure from the saved state", rule: harmless, seed: 11059, isComplicated: true},
	{what: "a roll updates a server that the kernel has added without a reply", rule: harmless, seed: 164769381, isComplicated: true},
	{what: "a server that an interrupted roll has broken has no alert once its drain expires", rule: truthful, seed: 164769381, isComplicated: true},
}

func TestFaults(t *testing.T) {
	servertest.Slow(t)
	playFaults(t, those(allFaults, func(f fault) bool { return !f.isComplicated }))
}

func TestExtendedFaultsWithComplications(t *testing.T) {
	servertest.Extended(t)
	playFaults(t, those(allFaults, func(f fault) bool { return f.isComplicated }))
}

// playFaults plays the seed of each fault, which must not return.
func playFaults(t *testing.T, selected []fault) {
	for _, f := range selected {
		t.Run(f.what, func(t *testing.T) {
			s := draw(f.seed)
			if f.isComplicated {
				s = s.complicated(f.seed)
			}
			if result := judge(t, s); result.violation != nil {
				t.Errorf("this seed once violated the rule %s\n%s", f.rule, report(t, s, result))
			}
		})
	}
}
