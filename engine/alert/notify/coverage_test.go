package notify

import (
	"slices"
	"testing"
	"time"

	"luavs/engine/model/problem"
)

func TestTheFieldsOfANotifierChooseItsProblems(t *testing.T) {
	tests := []struct {
		fields string
		want   []alertName
	}{
		{``, []alertName{"job-failed", "server-down", "service-affected"}},
		{`min_severity = "critical"`, []alertName{"service-affected"}},
		{`ignore = { "job-failed" }`, []alertName{"server-down", "service-affected"}},
		{`ignore = "service-affected"`, []alertName{"job-failed", "server-down"}},

		// The failed job concerns the policy as a whole, which every notifier covers.
		{`services = "shop"`, []alertName{"job-failed", "server-down"}},
		{`services = "10.0.0.2:80"`, []alertName{"job-failed", "service-affected"}},
	}
	for _, tt := range tests {
		withNotifier(t, tt.fields, func(t *testing.T, r *rig) {
			r.setOpen(jobFailed(), serverDown("shop", 1), serviceDown("blog"))
			r.runUntil(3 * time.Minute)

			var got []alertName
			for _, a := range r.mustHaveAccepted(1)[0].Alerts {
				got = append(got, a.Name)
			}
			slices.Sort(got)
			if !slices.Equal(got, tt.want) {
				t.Errorf("with { %s }, got the alerts %q, want %q", tt.fields, got, tt.want)
			}
		})
	}
}

func TestWhichProblemsAreReported(t *testing.T) {
	openInOtherPolicy := func(r *rig) {
		p := serverDown("blog", 2)
		p.Policy = "other.lua"
		r.setOpen(p)
	}
	runScenarios(t, []scenario{
		{
			rule:   "a problem of the policy as a whole is reported under the name of its file",
			script: func(r *rig) { r.setOpen(jobFailed()) },
			want:   []string{"10s test.lua fails: boom"},
		},
		{
			rule:   "the problems of a policy with its own notifier are left out",
			script: openInOtherPolicy,
		},
		{
			rule:   "an asterisk covers all policies",
			fields: `services = "*"`,
			script: openInOtherPolicy,
			want:   []string{"10s web2 in blog down: refused"},
		},
		{
			rule:   "min_severity leaves out a warning that is alone",
			fields: `min_severity = "critical"`,
			script: func(r *rig) { r.setOpen(serverDown("shop", 1)) },
		},
		{
			rule: "a notifier does not report its own failure",
			script: func(r *rig) {
				failure := problem.New(problem.NotifierFailed, "timeout")
				r.setOpen(failure.About(r.notifier.String()))
			},
		},
		{
			rule: "a notifier reports the failure of another one",
			script: func(r *rig) {
				failure := problem.New(problem.NotifierFailed, "timeout")
				r.setOpen(failure.About("notify.mail at test.lua:9"))
			},
			want: []string{"10s the director has a failing notifier: timeout"},
		},
	})
}

// A finding is a problem that luavs doctor detects. It belongs to the director, and lists the affected virtual servers.
func TestWhichFindingsAreReported(t *testing.T) {
	runScenarios(t, []scenario{
		{
			rule:   "findings of one kind are merged, and name only covered virtual servers",
			script: func(r *rig) { r.setOpen(noRoute("shop", "other"), noRoute("blog", "shop")) },
			want:   []string{"7.5s Clients of blog, shop are affected: no-route"},
		},
		{
			rule:   "a finding that affects no covered virtual server is left out",
			script: func(r *rig) { r.setOpen(noRoute("other")) },
		},
		{
			rule:   "a finding is reported for a virtual server whose file has no notifier",
			script: func(r *rig) { r.setOpen(noRoute("other", "wiki")) },
			want:   []string{"7.5s Clients of wiki are affected: no-route"},
		},
		{
			rule: "a finding is reported again when it spreads, but not when it shrinks",
			script: func(r *rig) {
				r.setOpen(noRoute("shop"))
				r.runUntil(time.Minute)
				r.setOpen(noRoute("blog", "shop"))
				r.runUntil(2 * time.Minute)
				r.setOpen(noRoute("blog"))
			},
			want: []string{
				"7.5s Clients of shop are affected: no-route",
				"1m7.5s Clients of blog, shop are affected: no-route",
			},
		},
	})
}
