package passive

import (
	"slices"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/reason"
)

func TestTheOldestSuspectsAreSelectedWithinTheLimits(t *testing.T) {
	const ample = 100
	suspect := func(weight int, since int64) Candidate {
		verdict := model.Suspension{Since: time.Unix(since, 0), Reason: "refused"}
		return Candidate{Weight: weight, IsUp: true, Verdict: verdict}
	}
	type servers = []Candidate
	up := Candidate{Weight: 1, IsUp: true}
	down := Candidate{Weight: 1}
	older, newer := suspect(1, 1), suspect(1, 2)
	four := servers{newer, up, older, up}
	half := Limits{Percent: 50, Room: ample}
	floor := func(f model.Floor) Limits { return Limits{Percent: 50, Floor: f, Room: ample} }
	for name, c := range map[string]struct {
		all    servers
		limits Limits
		want   []int
	}{
		"no suspect":                   {servers{up, up}, half, nil},
		"oldest first":                 {four, half, []int{2, 0}},
		"equally old":                  {servers{older, older}, half, []int{0}},
		"the last server":              {servers{older}, half, nil},
		"exactly the percentage":       {four, Limits{Percent: 25, Room: ample}, []int{2}},
		"the percentage rounds down":   {four, Limits{Percent: 24, Room: ample}, nil},
		"never more than half":         {servers{older, newer, up}, Limits{Percent: 100, Room: ample}, []int{0}},
		"servers that are down":        {servers{older, down, down}, half, nil},
		"a suspect that has gone down": {servers{{Weight: 1, Verdict: older.Verdict}, up}, half, []int{0}},

		"the minimum is reached":        {four, floor(model.Floor{Servers: 2}), []int{2, 0}},
		"the minimum leaves one":        {four, floor(model.Floor{Servers: 3}), []int{2}},
		"the minimum leaves none":       {four, floor(model.Floor{Servers: 4}), nil},
		"the minimum is missed already": {four, floor(model.Floor{Servers: 5}), nil},
		"the quorum is reached":         {four, floor(model.Floor{Weight: 2}), []int{2, 0}},
		"the quorum leaves one":         {four, floor(model.Floor{Weight: 3}), []int{2}},
		"the quorum needs the heavy":    {servers{suspect(5, 1), newer, up}, floor(model.Floor{Weight: 3}), []int{1}},
		"down servers have no weight":   {servers{older, up, down}, floor(model.Floor{Weight: 2}), nil},

		"max_change leaves one":  {four, Limits{Percent: 50, Room: 1}, []int{2}},
		"max_change leaves none": {four, Limits{Percent: 50}, nil},
	} {
		if got, _ := Select(c.all, c.limits); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestASparedSuspectHasItsLimitAsTheReason(t *testing.T) {
	suspect := Candidate{Weight: 1, IsUp: true, Verdict: model.Suspension{Reason: "refused"}}
	all := []Candidate{suspect, {Weight: 1, IsUp: true}}
	for limits, want := range map[Limits]reason.Reason{
		{Percent: 50, Room: 1}: reason.None,
		{Percent: 10, Room: 1}: reason.ObserveMax,
		{Percent: 50}:          reason.ObserveMaxChange,
		{Percent: 50, Room: 1, Floor: model.Floor{Servers: 2}}: reason.ObserveMinimum,
		{Percent: 50, Room: 1, Floor: model.Floor{Weight: 2}}:  reason.ObserveMinimum,
	} {
		if _, spared := Select(all, limits); spared[0] != want {
			t.Errorf("%+v: got %q, want %q", limits, spared[0].Rule, want.Rule)
		}
	}
}
