package daemon

import (
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/engine/config"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/assess"
	"luavs/internal/testkit/servertest"
)

// A virtual server's field silence lists problems that operators do not want to hear about.

func TestASilencedProblemReachesNoReader(t *testing.T) {
	expectSilenceable(t, problem.ServerDown, problem.DecisionFailed)
}

func TestExtendedEachProblemOfAVirtualServerCanBeSilenced(t *testing.T) {
	servertest.Extended(t)
	// The network diagnosis leaves out its own silenced findings, as the comparison of peers does, and the rig runs neither.
	isInjected := func(name problem.Name) bool { return name.Kind().IsFinding || name == problem.PeerDiffers }

	expectSilenceable(t, slices.DeleteFunc(problem.SilenceableNames(), isInjected)...)
}

// expectSilenceable provokes each problem while it is silenced, and checks that it is neither shown nor reported.
func expectSilenceable(t *testing.T, names ...problem.Name) {
	for _, name := range names {
		t.Run(string(name), func(t *testing.T) {
			provoke(t, name, func(r *rig, setBroken func(bool)) {
				editForProvocation := r.editConfig
				r.editConfig = func(c *config.Config) {
					editForProvocation(c)
					for i := range c.Services {
						c.Services[i].Silence = problem.Silence{name}
					}
				}
				r.load(provocations[name].source())

				setBroken(true)
				defer setBroken(false)
				advance(30*time.Second + name.Kind().After)

				got := r.visibilityOf(name)
				if name.Kind().HasOwnEvents {
					got.History.Began = 0 // The history still records that a server has gone down.
				}
				if got != unreported {
					r.Errorf("got %+v, want the problem to reach no reader", got)
				}
				problems, overall := r.openProblems()
				if len(problems) == 0 && overall.Condition == assess.Warn {
					r.Errorf("the overall health is %v, want no warning without a problem", overall)
				}
			})
		})
	}
}

func TestSilencingAnOpenProblemIsNotCalledAFix(t *testing.T) {
	// The problem concerns the virtual server "loud". That another one always silences it must make no difference.
	policyWith := func(fieldsOfLoud string) string {
		return `
			virtual_server "10.0.0.9:80" { name = "loud", ` + fieldsOfLoud + ` real_server "192.168.0.9:80" }
			virtual_server "10.0.0.9:81" { silence = "forwarding-off", real_server "192.168.0.9:80" }
			notify.call { gather = "1s", pause = "1s", function(m) print("told " .. m.subject) end }
			on("resolved", function(ev) print("reason " .. ev.reason) end)`
	}
	tests := []struct {
		name                    string
		fieldsAtEnd             string
		wantFixed, wantSilenced int
	}{
		{name: "it is fixed", wantFixed: 1},
		{name: "it is silenced", fieldsAtEnd: `silence = "forwarding-off",`, wantSilenced: 1},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			provoke(t, problem.ServerDown, func(r *rig, _ func(bool)) {
				finding := status.Finding{
					Name:     status.FindingName(forwardingOff),
					Severity: status.SeverityProblem,
					Services: []string{"loud"},
				}
				r.editStatus = func(s *status.Status) { s.Findings = []status.Finding{finding} }
				r.load(policyWith(""))
				r.setBroken(true)
				advance(time.Minute)

				// In both cases, the diagnosis stops reporting the finding.
				r.load(policyWith(tt.fieldsAtEnd))
				r.setBroken(false)
				advance(time.Minute)

				r.expectPrinted("told Resolved: forwarding-off no longer found", tt.wantFixed)
				r.expectPrinted("told Resolved: forwarding-off silenced", tt.wantSilenced)
				r.expectPrinted("reason silenced: ", tt.wantSilenced)
				silenced := 0
				for _, e := range r.engine.History().Find(history.Query{}).Entries {
					if e.Kind == history.Cleared && e.Reason == "forwarding-off was silenced" {
						silenced++
					}
				}
				if silenced != tt.wantSilenced {
					r.Errorf("the history has %d silenced problems, want %d", silenced, tt.wantSilenced)
				}
			})
		})
	}
}

// expectPrinted checks how often the policy has printed some text.
func (r *rig) expectPrinted(text string, want int) {
	r.Helper()
	printed := r.printed.String()
	if got := strings.Count(printed, text); got != want {
		r.Errorf("the policy has printed %q %d times, want %d:\n%s", text, got, want, printed)
	}
}
