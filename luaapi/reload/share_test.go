package reload

import (
	"testing"

	"luavs/engine/model"
	"luavs/engine/share"
)

func TestOneFileDeclaresShare(t *testing.T) {
	sharing := func(file string) model.Config { return model.Config{Name: file, Share: &share.Spec{}} }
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
