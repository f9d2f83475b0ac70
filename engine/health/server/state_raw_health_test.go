package server

import (
	"math/rand/v2"
	"slices"
	"testing"

	"luavs/checks/check"
	"luavs/engine/model"
)

// checkStates holds the health of each check of a server.
type checkStates []model.Health

func (all checkStates) stateAt(i int) model.State { return all[i].State }

// checksOf parses a string with a letter for each check: U for up, D for down, and ? for unknown.
func checksOf(letters string) checkStates {
	states := map[rune]model.State{'U': model.StateUp, 'D': model.StateDown, '?': model.StateUnknown}
	var all checkStates
	for _, letter := range letters {
		all = append(all, model.Health{State: states[letter]})
	}
	return all
}

func TestByDefaultTheWorstCheckDecides(t *testing.T) {
	for _, tt := range []struct {
		states string
		want   model.State
		check  int
	}{
		{"", model.StateUp, noCheck},
		{"U", model.StateUp, noCheck},
		{"UU", model.StateUp, noCheck},
		{"U??", model.StateUnknown, 1},
		{"?D", model.StateDown, 1},
		{"DU", model.StateDown, 0},
		{"U?D", model.StateDown, 2},
	} {
		state, check := evaluateAll(len(tt.states), checksOf(tt.states).stateAt)
		expect(t, tt.states+": state", state, tt.want)
		expect(t, tt.states+": responsible check", check, tt.check)
	}
}

// In keepalived with one retry, a server is up unless one of its checkers has failed its last two runs.
func TestTheDefaultRuleMatchesKeepalived(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	limits := model.HealthLimits{Rise: 1, Fall: 2}
	all := checksOf("UUU")
	failuresInARow := make([]int, len(all))

	for range 5000 {
		i := random.IntN(len(all))
		outcome := check.Fail
		failuresInARow[i]++
		if random.IntN(3) > 0 {
			outcome = check.Pass
			failuresInARow[i] = 0
		}
		all[i] = all[i].Observe(outcome, check.NoCause, limits)

		want := model.StateUp
		if slices.Max(failuresInARow) >= limits.Fall {
			want = model.StateDown
		}
		if got, _ := evaluateAll(len(all), all.stateAt); got != want {
			t.Fatalf("with %v failures in a row: got %v, want %v", failuresInARow, got, want)
		}
	}
}
