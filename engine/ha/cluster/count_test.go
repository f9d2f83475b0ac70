package cluster

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"luavs/checks/check"
	"luavs/engine/model"
)

func expect[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %v, want %v", what, got, want)
	}
}

// pollOf returns a poll with an observer for each letter: u votes up, d votes down, a digit sets that weight, and -
// has not voted.
func pollOf(spec *Spec, letters string) *poll {
	p := &poll{spec: spec, roster: tenDirectors()}
	for i, letter := range letters {
		vote, isPlain := map[rune]*Vote{'u': {}, 'd': {Down: true}, '-': nil}[letter]
		if !isPlain {
			vote = weightVote(int(letter - '0'))
		}
		p.observers = append(p.observers, i)
		p.votes = append(p.votes, vote)
	}
	return p
}

func weightVote(weight int) *Vote {
	return &Vote{Advice: check.Advice{Kind: check.SetWeight, Value: weight}}
}

func TestMajority(t *testing.T) {
	for _, tt := range []struct {
		downIf int
		polls  string
		want   model.State
	}{
		{1, "uuu uu", model.StateUp},
		{1, "uud d--", model.StateDown},
		{1, "uu-", model.StateUnknown},
		{2, "uuu uud uu- uu u", model.StateUp},
		{2, "ddu dd- dd d", model.StateDown},
		{2, "ud- d-- u-- ud d-", model.StateUnknown},
		{3, "ddu u-- du", model.StateUp},
		{3, "ddd dd", model.StateDown},
		{3, "dd-", model.StateUnknown},
	} {
		for votes := range strings.FieldsSeq(tt.polls) {
			got := pollOf(&Spec{Observers: 3, DownIf: tt.downIf}, votes).majority()

			expect(t, fmt.Sprintf("%s with down_if = %d", votes, tt.downIf), got, tt.want)
		}
	}
}

func TestVerdict(t *testing.T) {
	const observing, resting = 0, 9
	ruledDown := &Vote{Down: true, Reason: "decided by the rule function of share"}
	for name, tt := range map[string]struct {
		votes    string
		ownIndex int
		state    model.State
		want     Verdict
	}{
		"the middle weight":      {"9d15", observing, model.StateUp, Verdict{Vote: weightVote(5), Observer: true}},
		"the lower of two":       {"91", resting, model.StateUp, Verdict{Vote: weightVote(1), Spared: true}},
		"against all votes":      {"uu", resting, model.StateDown, Verdict{Vote: ruledDown, Spared: true}},
		"undecided":              {"ud", resting, model.StateUnknown, Verdict{}},
		"abstaining, one is up":  {"ud", notInRoster, model.StateUnknown, Verdict{Vote: &Vote{}}},
		"abstaining, none is up": {"d-", notInRoster, model.StateUnknown, Verdict{}},
	} {
		p := pollOf(nil, tt.votes)
		p.ownIndex = tt.ownIndex

		got := p.verdict(tt.state)

		if !reflect.DeepEqual(got, tt.want) {
			t.Errorf("%s: got %+v with %+v, want %+v with %+v", name, got, got.Vote, tt.want, tt.want.Vote)
		}
	}
}

func TestARuleFunctionIsNotCalledAgainForTheSameVotesOrAfterAnError(t *testing.T) {
	for _, tt := range []struct {
		err       error
		want      model.State
		wantCalls int
	}{
		{nil, model.StateDown, 2},
		{errors.New("broken"), model.StateUp, 1},
	} {
		calls := 0
		spec := &Spec{Observers: 2, DownIf: 2, Rule: func(context.Context, []model.Opinion) (model.State, error) {
			calls++
			return model.StateDown, tt.err
		}}
		var rule rulings

		for _, votes := range []string{"uu", "ud", "uu"} {
			got := rule.decide(t.Context(), pollOf(spec, votes))
			expect(t, fmt.Sprint("state with the error ", tt.err), got, tt.want)
		}

		expect(t, fmt.Sprint("calls with the error ", tt.err), calls, tt.wantCalls)
	}
}

func tenDirectors() (r roster) {
	for i := range 10 {
		r = append(r, observer{seed: Hash(fmt.Sprint("lb", i))})
	}
	return r
}

func TestAllReleasesChooseTheSameObservers(t *testing.T) {
	got := tenDirectors().observersOf(Hash("web"), 3, nil)

	expect(t, "observers", fmt.Sprint(got), "[5 6 7]")
}

func TestVerdictsAreEqualOnlyInAllTheirParts(t *testing.T) {
	for name, tt := range map[string]struct {
		other Verdict
		want  bool
	}{
		"an equal vote":  {Verdict{Vote: weightVote(1)}, true},
		"another weight": {Verdict{Vote: weightVote(2)}, false},
		"no vote":        {Verdict{}, false},
		"as an observer": {Verdict{Vote: weightVote(1), Observer: true}, false},
		"spared":         {Verdict{Vote: weightVote(1), Spared: true}, false},
	} {
		expect(t, name, tt.other.equal(Verdict{Vote: weightVote(1)}), tt.want)
	}
}
