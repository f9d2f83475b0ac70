package server

import (
	"math/rand/v2"
	"testing"

	"luavs/checks"
	"luavs/engine/health"
)

// checksOf reads the states of checks, such as "U?D".
func checksOf(states string) (all checkStates) {
	for _, c := range states {
		all = append(all, health.Health{State: map[rune]health.State{'U': health.StateUp, 'D': health.StateDown}[c]})
	}
	return all
}

type checkStates []health.Health

func (all checkStates) state(i int) health.State { return all[i].State }

func TestWorstOfSeveralChecks(t *testing.T) {
	for _, tt := range []struct {
		states string
		want   health.State
		which  int
	}{
		{"", health.StateUp, -1},
		{"U", health.StateUp, -1},
		{"UU", health.StateUp, -1},
		{"U?", health.StateUnknown, 1},
		{"?D", health.StateDown, 1},
		{"DU", health.StateDown, 0},
		{"U?D", health.StateDown, 2},
	} {
		if got, which := evaluateAll(len(tt.states), checksOf(tt.states).state); got != tt.want || which != tt.which {
			t.Errorf("worst of %q: got %v by %d, want %v by %d", tt.states, got, which, tt.want, tt.which)
		}
	}
}

// TestServerOfKeepalivedsCheckers compares with keepalived: a server is up if and only if no checker has
// failed.
func TestServerOfKeepalivedsCheckers(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	limits := health.Limits{Rise: 1, Fall: 2}
	all := checksOf("UUU")
	failed, retried := map[int]bool{}, map[int]bool{}
	for range 5000 {
		i, pass := random.IntN(len(all)), random.IntN(3) > 0
		o := checks.Pass
		switch {
		case pass:
			delete(failed, i)
			delete(retried, i)
		case retried[i]:
			o, failed[i] = checks.Fail, true
		default:
			o, retried[i] = checks.Fail, true
		}
		all[i] = all[i].Observe(o, checks.NoCause, limits)
		if state, _ := evaluateAll(len(all), all.state); (state == health.StateUp) != (len(failed) == 0) {
			t.Fatalf("%v with %d failed checkers", state, len(failed))
		}
	}
}
