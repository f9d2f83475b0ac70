package reload

import (
	"testing"

	"luavs/engine/config"
	"luavs/engine/ha/vrrp"
)

// configs has configurations by file.
type configs = map[string]config.Config

func withVIP(file string) config.Config {
	return config.Config{Name: file, VIPs: []vrrp.Spec{{Name: "web", Policy: file}}}
}

func TestAVirtualAddressHasOneFile(t *testing.T) {
	for name, tt := range map[string]struct {
		next       configs
		isBInvalid bool
		want       string
	}{
		"it moves":                          {configs{"a": {Name: "a"}, "b": withVIP("b")}, false, "a b"},
		"it is removed":                     {configs{"a": {}}, false, "a"},
		"it is copied":                      {configs{"b": withVIP("b")}, false, "!b"},
		"it moves to two files":             {configs{"a": {}, "b": withVIP("b"), "c": withVIP("c")}, false, "a b !c"},
		"it moves to a file with a mistake": {configs{"a": {Name: "a"}}, true, "?a !b"},
		"it stays beside such a file":       {configs{"a": withVIP("a")}, true, "a !b"},
	} {
		plan := newChangePlan()
		plan.active["a"] = withVIP("a")
		plan.next = tt.next
		if tt.isBInvalid {
			plan.invalid["b"] = errMistake
		}

		plan.resolve()

		expect(t, name, outcomeOf(plan), tt.want)
	}
}
