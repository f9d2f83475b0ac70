package notify

import (
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/problem"
)

// An ending tests what a notifier sends when a problem that it has reported is no longer open.
type ending struct {
	rule    string
	fields  string
	problem problem.Problem

	// meanwhile is what else happens at the moment when the problem leaves the list. It may be nil.
	meanwhile func(*rig)

	// want is the subject of the resolution. If it is empty, nothing may be sent.
	want string
}

// runEndings reports each problem, and then removes it from the list. A resolution must have the key of its problem.
func runEndings(t *testing.T, endings []ending) {
	for _, e := range endings {
		t.Run(e.rule, func(t *testing.T) {
			withNotifier(t, e.fields, func(t *testing.T, r *rig) {
				r.setOpen(e.problem)
				r.runUntil(2 * time.Minute)
				opening := r.mustHaveAccepted(1)[0]
				r.transcript = nil

				r.endProblems()
				if e.meanwhile != nil {
					e.meanwhile(r)
				}
				r.runUntil(4 * time.Minute)

				if e.want == "" {
					r.wantTranscript()
					return
				}
				r.wantTranscript("2m10s " + e.want)
				resolution := r.mustHaveAccepted(2)[1]
				if resolution.Key != opening.Key {
					t.Errorf("got a resolution with the key %q, want %q as before", resolution.Key, opening.Key)
				}
			})
		})
	}
}

func TestAResolutionSaysHowTheProblemHasEnded(t *testing.T) {
	down := serverDown("shop", 1)
	checksLate := problem.New(problem.ChecksLate, "")
	silence := func(p problem.Problem) func(*rig) {
		dismissed := map[problem.Key]problem.Problem{p.Key(): p}
		return func(r *rig) {
			r.editList(func(list *model.ProblemList) { list.Dismissed = dismissed })
		}
	}

	runEndings(t, []ending{
		{
			rule:    "a virtual server recovers",
			problem: serviceDown("shop"),
			want:    "Resolved: shop serves its clients again",
		},
		{
			rule:    "the isolation of the director ends",
			problem: isolated(),
			want:    "Resolved: the director reaches servers again",
		},
		{
			rule:    "a server is no longer degraded",
			problem: serverProblem(problem.ServerDegraded, "shop", 1),
			want:    "Resolved: web1 in shop no longer affected by server-degraded",
		},
		{
			rule:    "a problem of the policy ends",
			problem: jobFailed(),
			want:    "Resolved: job-failed has cleared. The alert was: test.lua fails: boom",
		},
		{
			rule:      "a server is removed",
			problem:   down,
			meanwhile: (*rig).removeServers,
			want:      "Resolved: web1 in shop was removed",
		},
		{
			rule:      "a problem of a server is silenced",
			problem:   down,
			meanwhile: silence(down),
			want:      "Resolved: web1 in shop may still have server-down, which was silenced",
		},
		{
			rule:      "a problem of the director is silenced",
			problem:   checksLate,
			meanwhile: silence(checksLate),
			want:      "Resolved: checks-late silenced, and may persist",
		},
		{
			rule:      "a finding is silenced",
			problem:   noRoute(),
			meanwhile: silence(noRoute()),
			want:      "Resolved: no-route silenced, and may persist",
		},
		{
			rule:    "the problem persists, but a reload makes the notifier ignore it",
			problem: down,
			meanwhile: func(r *rig) {
				r.setOpen(down)
				r.load(`ignore = "server-down"`)
			},
			want: "Resolved: web1 in shop no longer reported by this notifier",
		},
	})
}

func TestAMachineThatRecoversInSeveralVirtualServersIsNamedOnce(t *testing.T) {
	withNotifier(t, "", func(_ *testing.T, r *rig) {
		r.setOpen(serverDown("blog", 1), serverDown("shop", 1))
		r.runUntil(time.Minute)

		r.endProblems()
		r.runUntil(2 * time.Minute)

		r.wantTranscript("10s blog, shop: 1 server down: refused", "1m10s Resolved: blog, shop: 1 server up again")
	})
}

func TestResolutionsCanBeTurnedOff(t *testing.T) {
	runEndings(t, []ending{
		{rule: "a server recovers", fields: "resolved = false", problem: serverDown("shop", 1)},
	})
}

func TestOnlyAResolutionNeedsTheListOfServers(t *testing.T) {
	withNotifier(t, "", func(t *testing.T, r *rig) {
		r.subjectsErr = model.ErrNotInForce

		r.setOpen(serverDown("shop", 1))
		r.runUntil(time.Minute)
		r.endProblems()
		r.runUntil(2 * time.Minute)

		// The policy is stopping, which is no failure of the notifier. Its next version sends the resolution.
		wantError(t, r.runErr, "")
		r.subjectsErr = nil
		r.reload()
		r.runUntil(3 * time.Minute)

		r.wantTranscript("10s web1 in shop down: refused", "2m10s Resolved: web1 in shop up again")
	})
}

func TestWhileTheDaemonStartsOnlyWhatIsKnownToBeOverIsResolved(t *testing.T) {
	restart := func(r *rig) {
		r.editList(func(list *model.ProblemList) { list.Complete = false })
	}

	runEndings(t, []ending{
		{
			rule:      "a server is known to have recovered",
			problem:   serverDown("shop", 1),
			meanwhile: restart,
			want:      "Resolved: web1 in shop up again",
		},
		{
			rule:    "a server is unknown while its virtual server waits for check results",
			problem: serverDown("shop", 1),
			meanwhile: func(r *rig) {
				r.editList(func(list *model.ProblemList) { list.Starting = map[string]bool{"shop": true} })
			},
		},
		{
			rule:    "a missing server may belong to another policy that is still loading",
			fields:  `services = "*"`,
			problem: serverDown("shop", 1),
			meanwhile: func(r *rig) {
				restart(r)
				r.removeServers()
			},
		},
		{
			rule:      "a job may fail again",
			problem:   jobFailed(),
			meanwhile: restart,
		},
		{
			rule:      "a finding is unknown before the diagnosis",
			problem:   noRoute(),
			meanwhile: restart,
		},
		{
			rule:    "a finding is known to be over after the diagnosis",
			problem: noRoute(),
			meanwhile: func(r *rig) {
				restart(r)
				r.editList(func(list *model.ProblemList) { list.Diagnosed = true })
			},
			want: "Resolved: no-route no longer found",
		},
	})
}
