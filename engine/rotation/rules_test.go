package rotation

import (
	"slices"
	"testing"

	"luavs/ipvs/plan"
)

// A ruleTest states what all rules together make of a scene.
type ruleTest struct {
	name  string
	scene scene

	// want are the destinations that the kernel gets.
	want string

	// why has the explanation for each server that has one, preceded by the server's number.
	why []string
}

func runRuleTests(t *testing.T, tests []ruleTest) {
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			r, view := tt.scene.run()

			if got := entryText(r.Entry); got != tt.want {
				t.Errorf("the kernel gets %q, want %q", got, tt.want)
			}

			var why []string
			for _, srv := range view.Servers {
				addr := srv.Destination.Addr
				if reason := tt.scene.explain(view, addr); reason != "" {
					why = append(why, srv.Name+" "+reason)
				}
				getsClients := plan.HasWeight(r.Entry, addr)
				if got := view.Assess(addr).Serving; got != getsClients {
					t.Errorf("the status says that %s is serving: %v, want %v", srv.Name, got, getsClients)
				}
			}
			if !slices.Equal(why, tt.why) {
				t.Errorf("the explanations are %q, want %q", why, tt.why)
			}
		})
	}
}

func TestADecisionAppliesUnlessARuleOverridesIt(t *testing.T) {
	runRuleTests(t, []ruleTest{
		{
			name:  "the kernel gets the selected weights",
			scene: scene{servers: "1 2 3:down", present: "1=1", decision: "1=1 2=5"},
			want:  "1=1 2=5",
		},
		{
			name:  "a policy may select a server that is down, and any other address",
			scene: scene{servers: "1:down", decision: "1=1 9=1"},
			want:  "1=1 9=1",
		},
		{
			name:  "a drained server that the policy leaves out needs no explanation",
			scene: scene{servers: "1 2:drained", decision: "1=1"},
			want:  "1=1",
		},
	})
}

func TestRulesAreListedInTheOrderOfTheirStages(t *testing.T) {
	for i := 1; i < len(rules); i++ {
		if rules[i].stage < rules[i-1].stage {
			t.Errorf("%s runs before %s, so it must come before it in the list", rules[i].name, rules[i-1].name)
		}
	}
}
