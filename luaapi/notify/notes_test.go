package notify

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/journal"
	"luavs/engine/vrrp"
)

// noteEvent passes an event about the server web1 to the Lua function of the notifier.
func (r *rig) noteEvent(kind string) {
	L := r.bench.VM.State()
	r.bench.Must(r.t,
		fmt.Sprintf(`meta = { __index = { kind = %q, server = { name = "web1" }, reason = "why" } }`, kind))
	event := L.NewUserData()
	event.Metatable = L.GetGlobal("meta").(*lua.LTable)
	L.SetGlobal("event", event)
	r.bench.Must(r.t, "note(event)")
}

func TestWhichNotesAreSent(t *testing.T) {
	failover := func(c vrrp.Change) func(*rig) {
		c.Of, c.Reason = "vrrp web", "why"
		return func(r *rig) { r.notifier.NoteFailover(c) }
	}
	runScenarios(t, []scenario{
		{
			rule:   "equal notes are sent once",
			fields: "batch = 10",
			script: func(r *rig) { r.bench.Must(r.t, `note "one"; note "two"; note "one"`) },
			want:   []string{"10s one | two"},
		},
		{
			rule: "a note survives a reload until it is delivered",
			script: func(r *rig) {
				r.notifier.Add("one")
				r.load("")
				r.open()
				r.runUntil(time.Minute)
				r.load("")
			},
			want: []string{"10s one"},
		},
		{
			rule:   "an event becomes a note",
			script: func(r *rig) { r.noteEvent("drained") },
			want:   []string{"10s drained web1: why"},
		},
		{
			rule:   "unless the notifier reports that kind of event by itself",
			script: func(r *rig) { r.noteEvent("down") },
		},
		{
			rule:   "a new master reports the failover",
			script: failover(vrrp.Change{Policy: "test.lua", Kind: journal.Master}),
			want:   []string{"10s vrrp web is master: why"},
		},
		{
			rule:   "an ineligible director says so",
			fields: `services = "*"`,
			script: failover(vrrp.Change{Policy: "other.lua", Kind: journal.Unfit}),
			want:   []string{"10s vrrp web is unfit: why"},
		},
		{rule: "a new backup does not", script: failover(vrrp.Change{Policy: "test.lua", Kind: journal.Backup})},
		{
			rule:   "nor does a master that stays master",
			script: failover(vrrp.Change{Policy: "test.lua", Kind: journal.Master, IsReturn: true}),
		},
		{rule: "nor the notifier of another policy",
			script: failover(vrrp.Change{Policy: "other.lua", Kind: journal.Master})},
	})
}

func TestTooManyNotesAreCutOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.load("")

		for number := 1; number <= 30; number++ {
			r.notifier.Add(fmt.Sprint("note ", number))
		}
		r.runUntil(time.Minute)

		if len(r.accepted) != 1 {
			t.Fatalf("got the messages %q, want one", r.transcript)
		}
		if got, want := r.accepted[0].Text, "note 20\nand more"; !strings.HasSuffix(got, want) {
			t.Errorf("got %q, want it to end in %q", got, want)
		}
	})
}
