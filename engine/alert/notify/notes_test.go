package notify

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
)

// noteEvent passes an event about the server web1 to the Lua function of the notifier. Like a real event, it is a
// userdata whose fields come from its metatable.
func (r *rig) noteEvent(kind string) {
	r.bench.Set("kind", kind)
	r.bench.Must(r.t, `meta = { __index = { kind = kind, server = { name = "web1" }, reason = "why" } }`)

	L := r.bench.VM.State()
	event := L.NewUserData()
	event.Metatable = L.GetGlobal("meta").(*lua.LTable)
	L.SetGlobal("event", event)
	r.bench.Must(r.t, "note(event)")
}

func TestEachNoteIsSentOnce(t *testing.T) {
	runScenarios(t, []scenario{
		{
			rule:   "equal notes are sent once, in the place of the last",
			fields: "batch = 10",
			script: func(r *rig) { r.bench.Must(r.t, `note "on"; note "off"; note "on"`) },
			want:   []string{"10s off | on"},
		},
		{
			rule:   "a note that is repeated during its delivery still has the last word",
			fields: "batch = 10",
			script: func(r *rig) {
				r.notifier.Add("on")
				r.respond = func(context.Context, Notification) error {
					r.acceptAll()
					r.notifier.Add("off")
					r.notifier.Add("on")
					return nil
				}
			},
			want: []string{"10s on", "1m10s off | on"},
		},
		{
			rule: "a note survives a reload until it is delivered",
			script: func(r *rig) {
				r.notifier.Add("one")
				r.reload()
				r.runUntil(time.Minute)
				r.reload()
			},
			want: []string{"10s one"},
		},
		{
			rule:   "an event becomes a note",
			script: func(r *rig) { r.noteEvent("drained") },
			want:   []string{"10s drained web1: why"},
		},
		{
			rule:   "an event does not bypass the filters of the notifier",
			fields: `min_severity = "critical"`,
			script: func(r *rig) { r.noteEvent("down") },
		},
		{
			rule:   "an event that the notifier reports by itself becomes no note",
			script: func(r *rig) { r.noteEvent("down") },
			want:   nil,
		},
	})
}

func TestAFailoverIsNotedByTheNewMasterAndByAnUnfitDirector(t *testing.T) {
	noteFailover := func(c vrrp.Change) func(*rig) {
		c.Of = "vrrp web"
		c.Reason = "why"
		return func(r *rig) { r.notifier.NoteFailover(c) }
	}
	runScenarios(t, []scenario{
		{
			rule:   "a new master reports the failover",
			script: noteFailover(vrrp.Change{Policy: "test.lua", Kind: history.Master}),
			want:   []string{"10s vrrp web is master: why"},
		},
		{
			rule:   "a planned failover is reported by default",
			script: noteFailover(vrrp.Change{Policy: "test.lua", Kind: history.Master, IsPlanned: true}),
			want:   []string{"10s vrrp web is master: why"},
		},
		{
			rule:   "it can be ignored",
			fields: `ignore = "planned-failover"`,
			script: noteFailover(vrrp.Change{Policy: "test.lua", Kind: history.Master, IsPlanned: true}),
		},
		{
			rule:   "any other is still reported then",
			fields: `ignore = "planned-failover"`,
			script: noteFailover(vrrp.Change{Policy: "test.lua", Kind: history.Master}),
			want:   []string{"10s vrrp web is master: why"},
		},
		{
			rule:   "a director reports that it has become ineligible",
			script: noteFailover(vrrp.Change{Policy: "test.lua", Kind: history.Unfit}),
			want:   []string{"10s vrrp web is ineligible: why"},
		},
		{
			rule:   "a notifier for all services also reports the VIPs of other policies",
			fields: `services = "*"`,
			script: noteFailover(vrrp.Change{Policy: "other.lua", Kind: history.Unfit}),
			want:   []string{"10s vrrp web is ineligible: why"},
		},
		{
			rule:   "a new backup sends nothing",
			script: noteFailover(vrrp.Change{Policy: "test.lua", Kind: history.Backup}),
			want:   nil,
		},
		{
			rule:   "a master sends nothing when a former master returns as a backup",
			script: noteFailover(vrrp.Change{Policy: "test.lua", Kind: history.Master, IsReturn: true}),
			want:   nil,
		},
		{
			rule:   "the failover of another policy is left out",
			script: noteFailover(vrrp.Change{Policy: "other.lua", Kind: history.Master}),
			want:   nil,
		},
	})
}

func TestNotesBeyondTheTwentiethAreCutOff(t *testing.T) {
	withNotifier(t, "", func(t *testing.T, r *rig) {
		for number := 1; number <= 30; number++ {
			r.notifier.Add(fmt.Sprint("note ", number))
		}
		r.runUntil(time.Minute)

		got := r.mustHaveAccepted(1)[0].Text
		if want := "note 20\nand more"; !strings.HasSuffix(got, want) {
			t.Errorf("got %q, want it to end in %q", got, want)
		}
	})
}

func TestANotifierWithBatchesKeepsMoreNotes(t *testing.T) {
	withNotifier(t, "batch = 1", func(_ *testing.T, r *rig) {
		for number := range MaxAlerts {
			r.notifier.Add(fmt.Sprint("note ", number))
		}
		r.runUntil(time.Minute)

		r.mustHaveAccepted(MaxAlerts)
	})
}

func TestMessagesAboutAVIPNameThePeer(t *testing.T) {
	for _, fields := range []string{"", "batch = 1"} {
		withNotifier(t, fields, func(t *testing.T, r *rig) {
			gone := problem.New(problem.PeerGone, "lost contact with 10.0.0.9; it is gone")
			gone.VIP = "vrrp web"
			r.editList(func(list *model.ProblemList) { list.PeerNames = model.PeerNames{"10.0.0.9": "lb2"} })
			r.setOpen(gone)

			r.notifier.NoteFailover(vrrp.Change{Of: "vrrp web", Policy: "test.lua", Kind: history.Master, Reason: "10.0.0.9 handed over"})
			r.runUntil(atLength)

			var texts string
			for _, m := range r.accepted {
				texts += m.Text
			}
			wantContains(t, texts, "lost contact with lb2; it is gone")
			wantContains(t, texts, "vrrp web is master: lb2 handed over")
		})
	}
}
