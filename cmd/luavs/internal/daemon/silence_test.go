package daemon

import (
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/engine"
	"luavs/engine/journal"
	"luavs/engine/model"
	"luavs/engine/outlook"
	"luavs/engine/status"
)

func TestASilencedProblemReachesNoReader(t *testing.T) {
	expectSilence(t, model.ProblemServerDown, model.ProblemDecisionFailed)
}

func TestExtendedEachProblemOfAVirtualServerCanBeSilenced(t *testing.T) {
	isFinding := func(name model.ProblemName) bool { return name.Kind().IsFinding } // the diagnosis omits those itself
	expectSilence(t, slices.DeleteFunc(model.SilenceableNames(), isFinding)...)
}

func expectSilence(t *testing.T, names ...model.ProblemName) {
	for _, name := range names {
		t.Run(string(name), func(t *testing.T) {
			provoke(t, name, func(r *rig, set func(bool)) {
				edit := r.edit
				r.edit = func(c *engine.Config) {
					edit(c)
					for i := range c.Services {
						c.Services[i].Silence = model.Silence{name}
					}
				}
				r.load(provocations[name].policy())
				set(true)
				pass(30*time.Second + name.Kind().After)
				seen := r.seenBy(name)
				if name.Kind().HasOwnEvents { // the change of a server's state is still recorded
					delete(seen, "history")
				}
				for reader, times := range seen {
					if times > 0 {
						r.Errorf("it reaches %s", reader)
					}
				}
				if all, health := r.open(); len(all) == 0 && health.Condition == outlook.Warn {
					r.Errorf("the overall health is %v", health)
				}
				set(false)
			})
		})
	}
}

func TestSilencingAnOpenProblemIsNotCalledAFix(t *testing.T) {
	const name = "forwarding-off"
	const readers = `
		notify.call { gather = "1s", pause = "1s", function(m) print("told " .. m.subject) end }
		on("resolved", function(ev) print("reason " .. ev.reason) end)`
	provoke(t, model.ProblemServerDown, func(r *rig, _ func(bool)) {
		policy := func(fields string) string {
			return `virtual_server "10.0.0.9:80" { name = "loud", ` + fields + ` real_server "192.168.0.9:80" }
				virtual_server "10.0.0.9:81" { silence = "forwarding-off", real_server "192.168.0.9:80" }` + readers
		}
		r.edit = nil
		r.fact = func(s *status.Status) {
			s.Findings = []status.Finding{{Name: name, Severity: status.SeverityProblem, Services: []string{"loud"}}}
		}
		for silenced, fields := range []string{"", `silence = "forwarding-off",`} {
			r.load(policy(""))
			r.setBroken(true)
			pass(time.Minute)
			r.load(policy(fields))
			r.setBroken(false)
			pass(time.Minute)
			printed, recorded := r.printed.String(), 0
			for _, e := range r.engine.Journal().Find(journal.Query{}).Entries {
				recorded += boolCount(e.Kind == journal.Cleared && e.Reason == name+" was silenced")
			}
			if recorded != silenced {
				r.Errorf("with %q, the history has %d silenced problems, want %d", fields, recorded, silenced)
			}
			for text, want := range map[string]int{
				"told Resolved: forwarding-off no longer found": 1,
				"told Resolved: forwarding-off silenced":        silenced,
				"reason silenced: ":                             silenced,
			} {
				if got := strings.Count(printed, text); got != want {
					r.Errorf("with %q, the policy printed %q %d times, want %d:\n%s", fields, text, got, want, printed)
				}
			}
		}
	})
}
