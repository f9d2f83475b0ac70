package reload

import (
	"testing"

	"luavs/engine/config"
	"luavs/engine/ha/cluster"
)

func TestOneFileDeclaresShare(t *testing.T) {
	sharing := func(file string) config.Config { return config.Config{Name: file, Share: &cluster.Spec{}} }
	for name, tt := range map[string]struct {
		next configs
		want string
	}{
		"it stays":                          {configs{"b": sharing("b")}, "b"},
		"it moves":                          {configs{"a": sharing("a"), "b": {Name: "b"}}, "a b"},
		"it is copied":                      {configs{"a": sharing("a")}, "!a"},
		"it is copied from a reloaded file": {configs{"a": sharing("a"), "b": sharing("b")}, "!a b"},
	} {
		plan := newChangePlan()
		plan.active["b"] = sharing("b")
		plan.next = tt.next

		plan.resolve()

		expect(t, name, outcomeOf(plan), tt.want)
	}
}
