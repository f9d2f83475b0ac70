package policy_test

import (
	"strings"
	"testing"

	"luavs/engine/control"
	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/policytest"
	"luavs/ipvs"
	"luavs/luaapi/policy"
)

// The migration guide shows saved rules and a policy, and says that the policy leaves those rules as they are.
func TestThePolicyInTheIpvsadmGuideMatchesItsRules(t *testing.T) {
	const page = "migration/import.md"
	table, err := ipvs.ParseSave(strings.NewReader(doctest.Snippet(t, page, "saved-rules")))
	if err != nil {
		t.Fatal(err)
	}
	src := doctest.Snippet(t, page, "equivalent-policy")
	policy, err := policy.Load(t.Context(), "policy.lua", []byte(src), policy.Options{Log: policytest.DiscardLog})
	if err != nil {
		t.Fatal(err)
	}

	steps, err := control.Previewer{}.Preview(t.Context(), policy.Config(), table)

	if err != nil {
		t.Error(err)
	}
	if len(steps) > 0 {
		t.Errorf("the policy would make the changes %v, want none", steps)
	}
	if err := policy.Close(t.Context()); err != nil {
		t.Error(err)
	}
}
