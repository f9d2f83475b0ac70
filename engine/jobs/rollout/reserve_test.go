package rollout

import (
	"fmt"
	"testing"
)

func TestKeepOfADrain(t *testing.T) {
	for _, tt := range []struct{ name, keep, declared, later, want string }{
		{name: "by default", later: "up up up", want: "50%"},
		{name: "as declared", declared: "1", later: "up up up", want: "1"},
		{name: "as the roll says", keep: "0", declared: "1", later: "up up up", want: "0"},
		{name: "it grows", later: "up up up up", want: "50%"},
		{name: "it does not shrink", later: "up up", want: "2"},
		{name: "the daemon refuses an invalid one", keep: "half", later: "up", want: "half"},
	} {
		d := begin(Roll{Keep: tt.keep}, services("up up up"))
		later := services(tt.later)
		later[0].Keep = tt.declared

		d.Observe(t.Context(), later)

		expect(t, tt.name, d.KeepOf("a"), tt.want)
	}
}

func TestAServerWaitsOnlyIfSlowStartWillSatisfyKeep(t *testing.T) {
	for snapshot, want := range map[string]bool{
		"up up up slow":         true,
		"up up slow":            false,
		"up slow slow":          false,
		"up slow":               true,
		"down up slow":          true,
		"up up up | up up slow": false,
	} {
		d := begin(Roll{Keep: "2"}, services(snapshot))

		_, mayGo := d.Next(d.skip)

		expect(t, "whether a1 may go in "+snapshot, mayGo, want)
	}
}

func TestAServerThatWaitsKeepsItsTurn(t *testing.T) {
	d := begin(Roll{}, services("up slow"))
	d.Next(d.skip)

	d.see("up up")

	expect(t, "updates", d.takeAll(), "a1, a2")
}

func TestKeepIsCheckedAgainAfterTheDrain(t *testing.T) {
	const tooFew = " has only 1 of 3 servers in rotation at full weight after the drain, but keep is 2"
	for later, want := range map[string]string{
		"command up up | command up up":   "<nil>",
		"command up up":                   "<nil>",
		"command up down | command up up": "a" + tooFew,
		"command up up | command slow up": "b" + tooFew,
	} {
		d := begin(Roll{}, services("up up up | up up up"))
		d.Next(d.skip)

		d.see(later)

		expect(t, later, fmt.Sprint(d.BeginUpdate()), want)
	}
}
