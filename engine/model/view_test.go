package model

import (
	"strings"
	"testing"

	"luavs/checks/check"
	"luavs/ipvs"
)

func TestServersAreFoundByAddressNameAndState(t *testing.T) {
	up := &ServerView{Name: "web", Destination: ipvs.Destination{Addr: web1}, State: StateUp}
	down := &ServerView{Name: "web", Destination: ipvs.Destination{Addr: web2}, State: StateDown}

	for name, index := range map[string]*Index{"without an index": nil, "with an index": {}} {
		v := &ServiceView{Servers: []*ServerView{up, down}, Index: index}
		expect(t, name+": web2", v.Server(web2), down)
		expect(t, name+": an unknown address", v.Server(web3), nil)
		expect(t, name+": a shared name", v.ServersNamed("web"), []*ServerView{up, down})
		expect(t, name+": an unknown name", v.ServersNamed("db"), nil)
		expect(t, name+": up", v.Up(), []*ServerView{up})
		expect(t, name+": down", v.Down(), []*ServerView{down})
	}
}

func TestAServerWhoseRemovalIsPostponedStillServes(t *testing.T) {
	held, member := ipvs.Destination{Addr: web1, Weight: 3}, ipvs.Destination{Addr: web2, Weight: 1}
	v := &ServiceView{Members: []ipvs.Destination{member}}
	expect(t, "serving", v.Serving(), []ipvs.Destination{member})

	v.Held = []ipvs.Destination{held}
	expect(t, "serving with a postponed removal", v.Serving(), []ipvs.Destination{held, member})
	expect(t, "weight of the postponed server", v.IntendedWeight(web1), 3)
	expect(t, "weight of the member", v.IntendedWeight(web2), 1)
}

// checkAfter returns a check whose runs had the given outcomes, in the notation of [Outcomes.String].
func checkAfter(runs string) CheckView {
	outcomes := map[rune]check.Outcome{'.': check.Pass, 'x': check.Fail, '~': check.Degraded, '?': check.Unknown}
	var c CheckView
	for _, symbol := range runs {
		c.Last.Outcome = outcomes[symbol]
		c.Recent = c.Recent.With(c.Last.Outcome)
	}
	return c
}

func TestACheckRemembersItsLast30Outcomes(t *testing.T) {
	for runs, want := range map[string]string{
		"":                               "",
		"?":                              "?",
		"?.x~":                           "?.x~",
		"x" + strings.Repeat(".", 29):    "x" + strings.Repeat(".", 29),
		"x" + strings.Repeat("?", 30):    strings.Repeat("?", 30),
		strings.Repeat("?", 30) + "x":    strings.Repeat("?", 29) + "x",
		strings.Repeat("~", 100) + "?.x": strings.Repeat("~", 27) + "?.x",
	} {
		expect(t, "after "+runs, checkAfter(runs).Recent.String(), want)
	}
}

func TestACheckIsBrokenAfterAsManyErrorsAsItTakesToFall(t *testing.T) {
	for _, tt := range []struct {
		runs string
		fall int
		want bool
	}{
		{"", 1, false},
		{"?", 0, true},
		{"??", 3, false},
		{".??", 3, false},
		{".???", 3, true},
		{"???.", 3, false},
		{strings.Repeat("?", 30), 50, true},
	} {
		check := checkAfter(tt.runs)
		check.Fall = tt.fall
		expect(t, "broken after "+tt.runs, check.IsBroken(), tt.want)
	}
}

func TestOutcomesBeyondTheLast30LeaveNoTrace(t *testing.T) {
	last30 := strings.Repeat("?", 29) + "x"
	expect(t, "history after 31 runs", checkAfter("?"+last30).Recent, checkAfter(last30).Recent)

	allBitsSet := ^Outcomes(0)
	expect(t, "an overlong history", allBitsSet.String(), strings.Repeat("~", 30))
}
