package notify

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"luavs/engine/model/problem"
	"luavs/internal/testkit/servertest"
)

// withDroppedOutages runs a test from the moment at which a receiver has rejected some outages for ten minutes.
func withDroppedOutages(t *testing.T, fields string, outages func() []problem.Problem, test func(*testing.T, *rig)) {
	withNotifier(t, fields, func(t *testing.T, r *rig) {
		r.failWith(errBadRequest)
		r.setOpen(outages()...)
		r.runUntil(10 * time.Minute)
		r.start, r.transcript = time.Now(), nil
		test(t, r)
	})
}

// legacyOutages returns a function that begins the outages of legacy1, legacy2 and so on.
func legacyOutages(count int) func() []problem.Problem {
	var names []string
	for number := 1; number <= count; number++ {
		names = append(names, fmt.Sprint("legacy", number))
	}
	return func() []problem.Problem { return outagesOf(names...) }
}

// addOpen opens one more problem.
func (r *rig) addOpen(p problem.Problem) { r.setOpen(append(r.Problems().Open, p)...) }

// wantAlerts checks how many alerts of a kind have arrived.
func (r *rig) wantAlerts(kind string, want int) {
	r.t.Helper()
	got := 0
	for _, m := range r.accepted {
		for _, a := range m.Alerts {
			if a.Kind == kind {
				got++
			}
		}
	}
	if got != want {
		r.t.Errorf("got %d alerts of the kind %s, want %d; the attempts were %q", got, kind, want, r.transcript)
	}
}

func TestOutagesThatTheReceiverKeepsRejecting(t *testing.T) {
	servertest.Slow(t)
	const outages = 5
	rules := map[string]func(*testing.T, *rig){
		"they arrive once after its repair, and are resolved": func(t *testing.T, r *rig) {
			wantError(t, r.runErr, "status 400; will retry")
			r.acceptAll()
			r.runUntil(rejectionDelay)
			r.wantAlerts(kindProblem, outages)
			wantError(t, r.runErr, "")

			r.runUntil(5 * time.Minute)
			r.endProblems()
			r.runUntil(10 * time.Minute)
			r.wantAlerts(kindProblem, outages)
			r.wantAlerts(kindResolved, outages)
		},
		"the retries end with them": func(_ *testing.T, r *rig) {
			r.endProblems()
			r.runUntil(5 * time.Minute)
			r.transcript = nil
			r.runUntil(10 * time.Minute)
			r.wantTranscript()
		},
		"one that stays unacceptable does not block the others": func(_ *testing.T, r *rig) {
			r.rejectText("legacy1")
			r.runUntil(5 * time.Minute)
			r.wantAlerts(kindProblem, outages-1)
		},
		"a new page goes first": func(t *testing.T, r *rig) {
			r.rejectText("legacy")
			r.addOpen(serviceDown("shop"))
			r.runUntil(r.notifier.urgentAge())
			r.transcript = nil
			r.runUntil(r.notifier.settings.GatherPeriod)
			r.mustHaveAccepted(1)
			if strings.HasSuffix(r.transcript[0], "FAILED") {
				t.Errorf("got the attempts %q, want the page first", r.transcript)
			}
		},
	}
	for rule, test := range rules {
		for _, fields := range []string{"", "batch = 1", "batch = 10"} {
			t.Run(rule+"/"+fields, func(t *testing.T) { withDroppedOutages(t, fields, legacyOutages(outages), test) })
		}
	}
}

func TestARetryOfManyOutagesEndsAtTheFirstRejection(t *testing.T) {
	withDroppedOutages(t, "batch = 1", legacyOutages(20), func(t *testing.T, r *rig) {
		r.runUntil(rejectionDelay)

		if len(r.transcript) != 2 {
			t.Errorf("got the attempts %q, want one outage in full and shortened", r.transcript)
		}
	})
}

func TestARetriedOutageDoesNotHurryAWarning(t *testing.T) {
	for _, fields := range []string{`pause = "2m"`, `gather = "2m"`} {
		t.Run(fields, func(t *testing.T) {
			withDroppedOutages(t, fields, legacyOutages(1), func(_ *testing.T, r *rig) {
				r.rejectText("legacy")
				r.notifier.Add("This note begins the pause.")
				r.runUntil(15 * time.Second)
				r.addOpen(serverDown("shop", 1))

				r.runUntil(2 * time.Minute)
				r.wantAlerts(kindProblem, 0)
				r.runUntil(4 * time.Minute)
				r.wantAlerts(kindProblem, 1)
			})
		})
	}
}

func TestAPairPagesARepairedReceiverOnce(t *testing.T) {
	withPeers(t, 2, "", func(s *site) {
		for _, r := range s.lb {
			r.failWith(errBadRequest)
		}
		s.setOpen(serviceDown("shop"))
		s.expect(atLength)

		for _, r := range s.lb {
			r.acceptAll()
		}

		_, got := s.run(atLength)
		if len(got) != 1 {
			s.t.Errorf("got the alerts %q, want the outage once", got)
		}
	})
}

func TestTheLogSaysThatADroppedOutageIsRetried(t *testing.T) {
	withDroppedOutages(t, "", legacyOutages(1), func(t *testing.T, r *rig) {
		wantContains(t, r.bench.Logged.String(), `retry="until the problem ends"`)
	})
}

func TestASlowRetryMakesWayForANewPage(t *testing.T) {
	for name, tt := range map[string]struct {
		response error
		want     int
	}{
		"still rejected": {errBadRequest, 1},
		"repaired":       {nil, 2},
	} {
		t.Run(name, func(t *testing.T) {
			withDroppedOutages(t, "", legacyOutages(1), func(t *testing.T, r *rig) {
				var began, paged time.Time
				r.respond = func(ctx context.Context, m Notification) error {
					if !strings.Contains(m.Text, "legacy") {
						paged = time.Now()
						return nil
					}
					if began.IsZero() {
						began = time.Now()
						r.addOpen(serviceDown("shop"))
					}
					select {
					case <-time.After(20 * time.Second):
						return tt.response
					case <-ctx.Done():
						return ctx.Err()
					}
				}

				r.runUntil(5 * time.Minute)

				r.wantAlerts(kindProblem, tt.want)
				if delay := paged.Sub(began); delay > DefaultGather {
					t.Errorf("got the page after %v, want at most %v", delay, DefaultGather)
				}
			})
		})
	}
}
