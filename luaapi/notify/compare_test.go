package notify

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/model"
	"luavs/engine/status"
)

// renamed returns a problem of another kind about the same subject.
func renamed(p model.Problem, name model.ProblemName) model.Problem {
	p.Name = name
	p.Effect = name.Kind().Effect
	return p
}

func TestWhichProblemsAreReported(t *testing.T) {
	elsewhere := func() model.Problem {
		p := serverDown("blog", 2)
		p.Policy = "other.lua"
		return p
	}
	runScenarios(t, []scenario{
		{
			rule:   "those of other policies are left out",
			script: func(r *rig) { r.open(elsewhere()) },
		},
		{
			rule:   "an asterisk covers all policies",
			fields: `services = "*"`,
			script: func(r *rig) { r.open(elsewhere()) },
			want:   []string{"10s web2 in blog down: refused"},
		},
		{
			rule:   "a virtual server can be chosen by its address",
			fields: `services = "10.0.0.2:80"`,
			script: func(r *rig) { r.open(serverDown("shop", 1), serverDown("blog", 2)) },
			want:   []string{"10s web2 in blog down: refused"},
		},
		{
			rule:   "every notifier covers its policy as a whole",
			fields: `services = "shop"`,
			script: func(r *rig) {
				r.open(model.Problem{Name: model.ProblemJobFailed, Policy: "test.lua",
					Effect: "fails", Evidence: "boom"})
			},
			want: []string{"10s test.lua fails: boom"},
		},
		{
			rule:   "min_severity leaves out warnings",
			fields: `min_severity = "critical"`,
			script: func(r *rig) { r.open(serverDown("shop", 1)) },
		},
		{
			rule:   "ignore leaves out even a critical problem",
			fields: `ignore = "` + string(model.ProblemServiceAffected) + `"`,
			script: func(r *rig) { r.open(serviceDown("shop")) },
		},
		{
			rule: "a notifier does not report its own failure",
			script: func(r *rig) {
				r.open(model.NewProblem(model.ProblemNotifierFailed, "timeout").About(r.notifier.String()))
			},
		},
		{
			rule: "flapping replaces down",
			script: func(r *rig) {
				down := serverDown("shop", 1)
				r.open(down, renamed(down, model.ProblemServerFlapping))
				r.runUntil(time.Minute)
				r.open(renamed(down, model.ProblemServerFlapping))
			},
			want: []string{"10s web1 in shop flapping: refused"},
		},
		{
			rule:   "findings of one kind are merged, and name only covered virtual servers",
			script: func(r *rig) { r.open(noRoute("shop", "other"), noRoute("blog", "shop")) },
			want:   []string{"7.5s Clients of blog, shop are affected: no-route"},
		},
		{
			rule: "a finding is reported again when it spreads, but not when it shrinks",
			script: func(r *rig) {
				r.open(noRoute("shop"))
				r.runUntil(time.Minute)
				r.open(noRoute("blog", "shop"))
				r.runUntil(2 * time.Minute)
				r.open(noRoute("blog"))
			},
			want: []string{
				"7.5s Clients of shop are affected: no-route",
				"1m7.5s Clients of blog, shop are affected: no-route",
			},
		},
		{
			rule: "the host can supply findings",
			script: func(r *rig) {
				finding := status.Finding{Name: "no-route", Severity: status.SeverityProblem}
				r.bench.Host.Diagnosis = func() status.Diagnosis {
					return status.Diagnosis{Complete: true, Findings: []status.Finding{finding}}
				}
			},
			want: []string{"0s Clients are affected: no-route"},
		},
	})
}

func TestHowAReportedProblemEnds(t *testing.T) {
	down := serverDown("shop", 1)
	degraded := renamed(down, model.ProblemServerDegraded)
	job := model.Problem{Name: model.ProblemJobFailed, Policy: "test.lua", Effect: "fails", Evidence: "boom"}
	silence := func(p model.Problem) func(*rig) {
		return func(r *rig) {
			r.edit(func(list *model.ProblemList) { list.Dismissed = map[model.ProblemKey]model.Problem{p.Key(): p} })
		}
	}
	restart := func(r *rig) { r.edit(func(list *model.ProblemList) { list.Complete = false }) }

	for _, tt := range []struct {
		rule, fields string
		problem      model.Problem
		afterwards   func(*rig)
		want         string
	}{
		{rule: "a virtual server recovers", problem: serviceDown("shop"),
			want: "Resolved: shop serves its clients again"},
		{
			rule: "isolation ends", problem: model.NewProblem(model.ProblemIsolated, ""),
			want: "Resolved: the director reaches servers again",
		},
		{
			rule: "another problem of a server ends", problem: degraded,
			want: "Resolved: web1 in shop no longer affected by server-degraded",
		},
		{
			rule: "a problem of the policy ends", problem: job,
			want: "Resolved: job-failed has cleared. The alert was: test.lua fails: boom",
		},
		{
			rule: "a server is removed", problem: down, afterwards: (*rig).removeServers,
			want: "Resolved: web1 in shop was removed",
		},
		{
			rule: "a problem is silenced", problem: down, afterwards: silence(down),
			want: "Resolved: web1 in shop may still have server-down, which was silenced",
		},
		{
			rule: "a finding is silenced", problem: noRoute(), afterwards: silence(noRoute()),
			want: "Resolved: no-route silenced, and may persist",
		},
		{
			rule: "a reload ignores the problem", problem: down,
			afterwards: func(r *rig) {
				r.open(down)
				r.load(`ignore = "server-down"`)
			},
			want: "Resolved: web1 in shop no longer reported by this notifier",
		},
		{
			rule: "a reload does not repeat an open problem", problem: down,
			afterwards: func(r *rig) {
				r.open(down)
				r.load("")
			},
		},
		{rule: "resolutions can be turned off", fields: "resolved = false", problem: down},
		{
			rule: "nothing ends while its virtual server waits for results", problem: down,
			afterwards: func(r *rig) {
				r.edit(func(list *model.ProblemList) { list.Starting = map[string]bool{"shop": true} })
			},
		},
		{
			rule: "a server can recover while the daemon starts", problem: down, afterwards: restart,
			want: "Resolved: web1 in shop up again",
		},
		{rule: "a problem of the policy cannot", problem: job, afterwards: restart},
		{rule: "a finding cannot before the diagnosis", problem: noRoute(), afterwards: restart},
		{
			rule: "a finding can after the diagnosis", problem: noRoute(),
			afterwards: func(r *rig) {
				restart(r)
				r.edit(func(list *model.ProblemList) { list.Diagnosed = true })
			},
			want: "Resolved: no-route no longer found",
		},
		{
			rule:   "an unknown server may belong to a policy that is still loading",
			fields: `services = "*"`, problem: down,
			afterwards: func(r *rig) {
				restart(r)
				r.removeServers()
			},
		},
	} {
		t.Run(tt.rule, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t)
				r.load(tt.fields)
				r.open(tt.problem)
				r.runUntil(2 * time.Minute)
				if len(r.accepted) != 1 {
					t.Fatalf("got the messages %q, want one for the problem", r.transcript)
				}
				r.transcript = nil

				r.open()
				if tt.afterwards != nil {
					tt.afterwards(r)
				}
				r.runUntil(4 * time.Minute)

				if tt.want == "" {
					r.wantTranscript()
					return
				}
				r.wantTranscript("2m10s " + tt.want)
				last := r.accepted[len(r.accepted)-1]
				if last.Key != r.accepted[0].Key {
					t.Errorf("the resolution has the key %q, want %q as before", last.Key, r.accepted[0].Key)
				}
			})
		})
	}
}

func TestProblemsOfWhichOnlyTheIDsFitAreStillResolved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.load("")
		var all []model.Problem
		for number := range 300 {
			all = append(all, serverDown("shop", number))
		}
		r.open(all...)
		r.runUntil(time.Minute)

		r.load("")
		r.runUntil(2 * time.Minute)
		r.open()
		r.load("")
		r.runUntil(3 * time.Minute)

		if len(r.accepted) != 2 {
			t.Fatalf("got the messages %q, want the outage and its end", r.transcript)
		}
		if got := len(r.accepted[0].Alerts); got != maxAlerts {
			t.Errorf("got %d alerts in one message, want %d", got, maxAlerts)
		}
		wantText(t, r.accepted[1].Text, "Resolved: web1 in shop, web2 in shop, web3 in shop up again")
		wantText(t, r.accepted[1].Text, "problems from before the last reload or restart are resolved")
	})
}

// Receivers and saved state know problems by these IDs.
func TestTheIDOfAProblemNeverChanges(t *testing.T) {
	key := func(name model.ProblemName) model.ProblemKey {
		return model.ProblemKey{Name: name, Owner: "owner", Addr: "addr", Part: "part"}
	}
	for name, source := range map[model.ProblemName]string{
		model.ProblemServerDown:      "owner addr",
		model.ProblemServiceAffected: "owner",
		model.ProblemIsolated:        "isolated",
		model.ProblemJobFailed:       "job-failed owner addr part",
		"no-route":                   "finding no-route",
	} {
		if got, want := idOf(key(name)), problemID(checksum(source)); got != want {
			t.Errorf("%s: got the ID %08x, want %08x, the checksum of %q", name, got, want, source)
		}
	}
}

func TestTheTextOfASummary(t *testing.T) {
	withReasons := func(count int) (all []model.Problem) {
		for number := range count {
			p := serverDown("shop", number)
			p.Evidence = fmt.Sprint("reason ", number)
			all = append(all, p)
		}
		return all
	}
	degraded := func(number int) model.Problem {
		p := renamed(serverDown("shop", number), model.ProblemServerDegraded)
		p.Evidence = fmt.Sprint("load ", number)
		p.Advice = "Look."
		return p
	}

	for _, tt := range []struct {
		rule     string
		problems []model.Problem
		want     string
	}{
		{
			rule: "what clients notice comes first",
			problems: []model.Problem{
				degraded(2), serverDown("shop", 1), noRoute("shop"), serviceDown("shop"),
				model.NewProblem(model.ProblemIsolated, ""),
			},
			want: "No server responds to this director; LuaVS keeps them in rotation for now (since TIME)\n" +
				"shop has no server (tcp 10.0.0.1:80, since TIME): all down\n" +
				"Clients of shop are affected: no-route (tcp 10.0.0.1:80, since TIME)\n" +
				"  A route is missing. (none found)\n" +
				"  Add it.\n" +
				"web1 in shop down: refused\n" +
				"web2 in shop degraded: load 2\n" +
				"  (server-degraded) Look.\n\n" +
				"LuaVS now has 5 open problems in total.",
		},
		{
			rule:     "outages share a sentence, and keep their own facts",
			problems: []model.Problem{serviceDown("shop"), serviceDown("blog")},
			want: "shop, blog have no server\n" +
				"  shop has no server (tcp 10.0.0.1:80, since TIME): all down\n" +
				"  blog has no server (tcp 10.0.0.2:80, since TIME): all down\n\n",
		},
		{
			rule:     "a machine in several virtual servers is named once",
			problems: []model.Problem{serverDown("blog", 1), serverDown("shop", 1)},
			want:     "web1 down in blog, shop: refused\n\n",
		},
		{
			rule:     "advice is given once for each kind of problem",
			problems: []model.Problem{degraded(1), degraded(2)},
			want:     "load 1\n  (server-degraded) Look.\nweb2 in shop degraded: load 2\n\n",
		},
		{
			rule:     "only twenty reasons are listed",
			problems: append(withReasons(22), degraded(30)),
			want: "web19 in shop down: reason 19\n" +
				"web20 in shop, web21 in shop down, for other reasons\n" +
				"web30 in shop affected by server-degraded, for other reasons\n",
		},
	} {
		t.Run(tt.rule, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t)
				r.load("")
				for i := range tt.problems {
					tt.problems[i].Since = time.Now()
				}

				r.open(tt.problems...)
				r.runUntil(time.Minute)

				if len(r.accepted) != 1 {
					t.Fatalf("got the messages %q, want one", r.transcript)
				}
				wantText(t, rigTimes.ReplaceAllString(r.accepted[0].Text, "TIME"), tt.want)
			})
		})
	}
}

func TestTheEndOfAnOutageIsInTheSubject(t *testing.T) {
	runScenarios(t, []scenario{{
		rule: "even if a warning comes first",
		script: func(r *rig) {
			r.open(serviceDown("shop"))
			r.runUntil(2 * time.Minute)
			r.open(serverDown("blog", 1))
		},
		want: []string{
			"7.5s shop has no server",
			"2m10s web1 in blog down: refused; Resolved: shop serves its clients again",
		},
	}})
}
