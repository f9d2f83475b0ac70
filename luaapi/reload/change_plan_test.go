package reload

import (
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"luavs/engine/config"
	"luavs/engine/model"
	"luavs/ipvs"
)

// declares returns a config with a service 10.0.0.N:80 for each digit.
func declares(name, digits string) config.Config {
	c := config.Config{Name: name}
	for _, n := range digits {
		addr := netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 0, 0, byte(n - '0')}), 80)
		spec := ipvs.Service{ServiceKey: ipvs.AddrKey(ipvs.TCP, addr)}
		c.Services = append(c.Services, model.Service{Spec: spec})
	}
	return c
}

var errMistake = errors.New("mistake")

// resolvedPlan returns a resolved plan. active has the services of each file, such as "a=12 b=3". next has those of its
// new version, such as "a=1 b=! c=-", where ! stands for an error and - for a removed file.
func resolvedPlan(active, next string) *changePlan {
	plan := newChangePlan()
	for word := range strings.FieldsSeq(active) {
		file, digits, _ := strings.Cut(word, "=")
		plan.active[file] = declares(file, digits)
	}
	for word := range strings.FieldsSeq(next) {
		file, digits, _ := strings.Cut(word, "=")
		switch digits {
		case "!":
			plan.invalid[file] = errMistake
		case "-":
			plan.next[file] = config.Config{}
		default:
			plan.next[file] = declares(file, digits)
		}
	}
	plan.resolve()
	return plan
}

// outcomeOf describes a resolved plan. In "a !b ?c", the change of a is made, b is invalid, and c is blocked.
func outcomeOf(plan *changePlan) string {
	words := slices.Collect(maps.Keys(plan.next))
	for file := range plan.invalid {
		words = append(words, "!"+file)
	}
	for file := range plan.blocked {
		words = append(words, "?"+file)
	}
	byFile := func(a, b string) int { return strings.Compare(strings.Trim(a, "!?"), strings.Trim(b, "!?")) }
	slices.SortFunc(words, byFile)
	return strings.Join(words, " ")
}

func TestWhichChangesBecomeActive(t *testing.T) {
	for _, tt := range []struct{ name, active, next, want string }{
		{"nothing", "a=1", "", ""},
		{"the same services", "a=1", "a=1", "a"},
		{"one service added, one removed", "a=12", "a=23", "a"},
		{"a service moves", "a=12 b=3", "a=1 b=32", "a b"},
		{"a service moves to a new file", "a=12", "a=1 b=2", "a b"},
		{"two files swap services", "a=1 b=2", "a=2 b=1", "a b"},
		{"three files in a ring", "a=1 b=2 c=3", "a=2 b=3 c=1", "a b c"},
		{"a file is renamed", "a=12", "a=- b=12", "a b"},
		{"a file is split", "a=12", "a=- b=1 c=2", "a b c"},
		{"a file is removed", "a=1 b=2", "a=-", "a"},

		{"a service of another file", "a=1 b=2", "b=21", "!b"},
		{"a service of a later file", "a=1 b=2", "a=12", "!a"},
		{"a service of a file that is reloaded, too", "a=1 b=2", "a=12 b=2", "!a b"},
		{"two files declare the same service", "a=1", "b=2 c=2", "b !c"},
		{"a swap with a conflict", "a=1 b=2 c=3", "a=23 b=1", "!a ?b"},
		{"two files declare a service that moves", "a=12 b=3", "a=1 b=32 c=2", "a b !c"},

		{"a service moves to a file with a mistake", "a=12 b=3", "a=1 b=!", "?a !b"},
		{"a service moves to a new file with a mistake", "a=12", "a=1 b=!", "?a !b"},
		{"a renamed file has a mistake", "a=1", "a=- b=!", "?a !b"},
		{"a mistake and a change that removes nothing", "a=12 b=3", "a=124 b=!", "a !b"},
		{"a mistake and a service that moved to a good file", "a=12 b=3 c=4", "a=1 b=! c=42", "a !b c"},
		{"a mistake and a removed file whose services moved", "a=12 b=3", "a=- b=! c=12", "a !b c"},
		{"a mistake and a removed file, half of whose services moved", "a=12 b=3", "a=- b=! c=1", "?a !b ?c"},
		{"a swap with a file that has a mistake", "a=1 b=2", "a=2 b=!", "?a !b"},
		{"a ring with a file that has a mistake", "a=1 b=2 c=3", "a=2 b=3 c=!", "?a ?b !c"},
		{"a fixed file", "a=12 b=3", "a=1 b=32", "a b"},
		{"a new file declares a service that moves elsewhere", "a=1 b=23", "a=12 c=2 b=3", "a b !c"},
		{"a conflict blocks a removal", "a=1 b=2 c=34", "a=12 c=3", "!a ?c"},
		{"a missing directory", "a=12", "a=1 dir=!", "?a !dir"},
	} {
		expect(t, tt.name, outcomeOf(resolvedPlan(tt.active, tt.next)), tt.want)
	}
}

func TestReasonsOfBlockedFiles(t *testing.T) {
	for _, tt := range []struct{ active, next, want string }{
		{"a=12 b=3", "a=1 b=!", "a: no longer declares virtual server tcp 10.0.0.2:80, " +
			"which may have moved to b; waiting until that file is fixed or removed"},
		{"a=123", "a=- b=! c=!", "a: was deleted and declared virtual server tcp 10.0.0.1:80 and 2 more, " +
			"which may have moved to b and 1 more; waiting until that file is fixed or removed"},
		{"a=1 b=2", "a=12 b=!", "a: virtual server tcp 10.0.0.2:80 is still declared by policy b; " +
			"waiting until that file is fixed"},
	} {
		plan := resolvedPlan(tt.active, tt.next)

		expect(t, "reason for "+tt.next, fmt.Sprint(plan.blocked["a"]), tt.want)
	}
}

func TestAServiceOfAnotherFileIsAConflict(t *testing.T) {
	err := resolvedPlan("a=1 b=2", "b=21").invalid["b"]

	if !errors.Is(err, config.ErrConflict) {
		t.Errorf("got %v, want a conflict", err)
	}
}

// No plan declares a service twice, removes one while a file has an error, or drops a change without a reason.
func FuzzChangePlan(f *testing.F) {
	f.Add("abd", "c!h")
	f.Add("a=1 b=2 c=3", "a=23 b=! c=- d=1")
	f.Fuzz(func(t *testing.T, active, next string) {
		plan := newChangePlan()
		plan.active = configsFrom(active)
		plan.next = configsFrom(next)
		if strings.Contains(next, "!") {
			plan.invalid["!"] = errMistake
		}
		if config.Conflicts(slices.Collect(maps.Values(plan.active))...) != nil {
			return
		}
		changes := len(plan.next)

		plan.resolve()

		after := countDeclarations(plan.result())
		for key, count := range after {
			expect(t, "declarations of "+key.String(), count, 1)
		}
		if len(plan.invalid) > 0 {
			for key := range countDeclarations(plan.active) {
				expect(t, "declarations, while a file is invalid, of "+key.String(), after[key], 1)
			}
		}
		if got := len(plan.next) + len(plan.invalid) + len(plan.blocked); got < changes {
			t.Errorf("the plan accounts for %d changes, want %d", got, changes)
		}
	})
}

func countDeclarations(all configs) map[ipvs.ServiceKey]int {
	counts := map[ipvs.ServiceKey]int{}
	for _, config := range all {
		for _, s := range config.Services {
			counts[s.Spec.ServiceKey]++
		}
	}
	return counts
}

// configsFrom returns configs for up to three files. The bits of a byte of text are the services of
// a file.
func configsFrom(text string) map[string]config.Config {
	all := map[string]config.Config{}
	for i, name := range []string{"a", "b", "c"} {
		if i >= len(text) {
			break
		}
		digits := ""
		for n := range 5 {
			if text[i]&(1<<n) != 0 {
				digits += fmt.Sprint(n)
			}
		}
		all[name] = declares(name, digits)
	}
	return all
}
