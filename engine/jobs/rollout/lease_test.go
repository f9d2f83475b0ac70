package rollout

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/model"
)

func TestARollRenewsItsLeaseOnlyWhileItHasNoDrain(t *testing.T) {
	const states, acquires, releases = "up up | up up | - - up", "claim a", "unclaim a"
	synctest.Test(t, func(t *testing.T) {
		d := begin(Roll{}, services(states))
		seeAfter := func(pause time.Duration) {
			time.Sleep(pause)
			d.see(states)
		}
		for _, step := range []struct {
			name string
			do   func()
			want string
		}{
			{"the start", func() { d.Claim(t.Context()) }, "unclaim a, unclaim b, claim a"},
			{"a repeated claim", func() { d.Claim(t.Context()) }, ""},
			{"the first batch", func() { d.Next(d.skip) }, ""},
			{"its drain", func() { d.see(states) }, releases},
			{"its update", func() { d.EndUpdate(t.Context()) }, acquires},
			{"just before a renewal", func() { seeAfter(renewEvery - 1) }, ""},
			{"the renewal", func() { seeAfter(1) }, acquires},
			{"the second batch", func() { d.Next(d.skip) }, ""},
			{"its drain", func() { d.see(states) }, releases},
			{"its update", func() { d.EndUpdate(t.Context()) }, acquires},
			{"the end", func() { d.Close(t.Context()) }, releases},
		} {
			d.commands = nil

			step.do()

			expect(t, "commands at "+step.name, strings.Join(d.commands, ", "), step.want)
		}
	})
}

func TestARollSeesTheDrainOfAnother(t *testing.T) {
	for states, want := range map[string]string{
		"command stopped operator": "<nil>",
		"up rival":                 "another roll has drained a2 (10.0.0.2:80)",
		"job up":                   "another roll has drained a1 (10.0.0.1:80)",
	} {
		err := begin(Roll{}, services(states)).CheckAlone(nil)

		got, _, _ := strings.Cut(fmt.Sprint(err), ";")
		expect(t, states, got, want)
	}
}

func TestARollSeesTheDrainOfAnotherOnADroppedServer(t *testing.T) {
	states := services("up")
	states[0].Absent = []model.Absent{{Name: "a2", AdminState: *conditions["rival"].AdminState}}

	err := begin(Roll{}, states).CheckAlone(nil)

	expect(t, "whether it is refused", err != nil, true)
}
