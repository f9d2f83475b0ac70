package notify

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"
)

// refusalErrors has the ways in which one message can fail for good, although the receiver takes others.
var refusalErrors = map[string]error{
	"404":           &statusError{status: http.StatusNotFound},
	"410":           &statusError{status: http.StatusGone},
	"403":           &statusError{status: http.StatusForbidden},
	"409":           &statusError{status: http.StatusConflict},
	"returned 410":  FunctionError{&statusError{status: http.StatusGone}},
	"body function": unsentError{FunctionError{errors.New("no such team")}},
	"notify.call":   FunctionError{errors.New("no such team")},
}

// refuse makes the receiver fail at the messages about some virtual servers, and accept the others.
func (r *rig) refuse(err error, services ...string) {
	r.respond = func(_ context.Context, m Notification) error {
		if slices.Contains(services, m.Service) {
			return err
		}
		return nil
	}
}

func TestARefusedMessageBlocksNoOther(t *testing.T) {
	for name, refusal := range refusalErrors {
		t.Run(name, func(t *testing.T) {
			withNotifier(t, "batch = 1", func(t *testing.T, r *rig) {
				r.refuse(refusal, "api", "auth")
				r.setOpen(outagesOf("api", "auth")...)
				r.runUntil(atLength)

				r.setOpen(outagesOf("api", "auth", "cart")...)
				r.runUntil(atLength + DefaultGather)
				r.mustHaveAccepted(1)

				r.setOpen(append(outagesOf("api", "auth", "cart"), serverDown("shop", 1))...)
				r.runUntil(atLength + time.Minute)
				r.mustHaveAccepted(2)
				wantError(t, r.runErr, refusal.Error())

				r.acceptAll()
				r.runUntil(atLength + 2*time.Minute)
				r.mustHaveAccepted(4)
				wantError(t, r.runErr, "")
			})
		})
	}
}

func TestAMessageThatIsGoneDelaysNeitherItsRoundNorLaterWarnings(t *testing.T) {
	withNotifier(t, "batch = 1", func(t *testing.T, r *rig) {
		r.refuse(refusalErrors["410"], "blog")
		r.setOpen(serverDown("blog", 1), serverDown("blog", 2), serverDown("shop", 1))
		r.runUntil(DefaultGather + time.Second)
		r.mustHaveAccepted(1)

		r.runUntil(atLength)
		r.setOpen(serverDown("blog", 1), serverDown("blog", 2))
		r.runUntil(atLength + 2*DefaultGather)

		wantContains(t, r.mustHaveAccepted(2)[1].Kind, kindResolved)
	})
}

// The ticket was closed by hand, so the next outage needs a new one, although the last resolution is still refused.
func TestARefusedResolutionDoesNotHideTheNextOutage(t *testing.T) {
	withNotifier(t, "batch = 1", func(t *testing.T, r *rig) {
		r.respond = func(_ context.Context, m Notification) error {
			if m.Kind == kindResolved {
				return refusalErrors["404"]
			}
			return nil
		}
		r.setOpen(serviceDown("shop"))
		r.runUntil(time.Minute)
		r.endProblems()
		r.runUntil(atLength)

		r.setOpen(serviceDown("shop"))
		r.runUntil(atLength + DefaultGather)

		r.mustHaveAccepted(2)
	})
}

func TestAReceiverThatIsDownGetsOneAttemptInEachRound(t *testing.T) {
	const messages = 5
	for name, tt := range map[string]struct {
		err          error
		inFirstRound int
	}{
		"unreachable":              {errUnreachable, 1},
		"503":                      {&statusError{status: http.StatusServiceUnavailable}, 1},
		"429":                      {&statusError{status: http.StatusTooManyRequests}, 1},
		"a wrong token":            {refusalErrors["403"], 1},
		"behind a function":        {refusalErrors["notify.call"], 1},
		"a wrong URL, after a try": {refusalErrors["404"], messages},
	} {
		t.Run(name, func(t *testing.T) {
			withNotifier(t, "batch = 1", func(t *testing.T, r *rig) {
				var attempts []time.Duration
				r.respond = func(context.Context, Notification) error {
					attempts = append(attempts, time.Since(r.start))
					return tt.err
				}
				r.setOpen(serversDown(messages)...)
				r.runUntil(time.Hour)

				rounds := slices.Compact(slices.Clone(attempts))
				if len(attempts) != len(rounds)-1+tt.inFirstRound {
					t.Errorf("got attempts at %v, want %d at first and then one at a time", attempts, tt.inFirstRound)
				}
			})
		})
	}
}

// overloadErrors has the responses that may concern one message, or be a rate limit for all.
var overloadErrors = map[string]error{
	"502": &statusError{status: http.StatusBadGateway},
	"429": &statusError{status: http.StatusTooManyRequests},
}

func TestAPageThatKeepsFailingBlocksNoOtherPage(t *testing.T) {
	for name, overload := range overloadErrors {
		t.Run(name, func(t *testing.T) {
			withNotifier(t, "batch = 1", func(t *testing.T, r *rig) {
				r.refuse(overload, "api")
				r.setOpen(outagesOf("api")...)
				r.runUntil(atLength)

				r.setOpen(outagesOf("api", "cart")...)
				r.runUntil(atLength + time.Minute)

				wantContains(t, r.mustHaveAccepted(1)[0].Service, "cart")
			})
		})
	}
}

func TestAPageGetsTheNextSlotOfARateLimit(t *testing.T) {
	for name, overload := range overloadErrors {
		t.Run(name, func(t *testing.T) {
			withNotifier(t, "batch = 1", func(t *testing.T, r *rig) {
				r.setOpen(outagesOf("api", "auth")...)
				r.runUntil(time.Minute)
				r.failWith(overload)
				r.setOpen(append(serversDown(3), serviceDown("shop"))...)
				r.runUntil(atLength)

				r.acceptAll()
				r.runUntil(2 * atLength)

				next := r.mustHaveAccepted(8)[2]
				if !next.beginsCriticalProblem() {
					t.Errorf("got %q first, want the page", next.Text)
				}
			})
		})
	}
}

func TestTurnsKeepTheOrderOfAProblemAndOfNotes(t *testing.T) {
	for period := 2; period <= 4; period++ {
		withNotifier(t, "batch = 1", func(t *testing.T, r *rig) {
			r.failWith(overloadErrors["502"])
			r.setOpen(outagesOf("api", "auth")...)
			r.notifier.Add("step 1")
			r.notifier.Add("step 2")
			r.runUntil(time.Minute)
			r.endProblems()
			r.runUntil(atLength)

			attempts := 0
			r.respond = func(context.Context, Notification) error {
				attempts++
				if attempts%period != 0 {
					return overloadErrors["502"]
				}
				return nil
			}
			r.runUntil(2 * time.Hour)

			got := map[string][]string{}
			for _, m := range r.accepted {
				entry := m.Kind
				if m.Kind == kindNote {
					entry = m.Text
				}
				got[m.Service] = append(got[m.Service], entry)
			}
			outage := []string{kindProblem, kindResolved}
			want := map[string][]string{"api": outage, "auth": outage, "": {"step 1", "step 2"}}
			if !maps.EqualFunc(got, want, slices.Equal) {
				t.Errorf("with one success in %d attempts: got %q, want %q", period, got, want)
			}
		})
	}
}

// Messages take turns while the function fails, which must not leave a page behind all the warnings.
func TestAPageFollowsTheFirstMessageThatGetsThrough(t *testing.T) {
	withNotifier(t, "batch = 1", func(t *testing.T, r *rig) {
		r.failWith(refusalErrors["notify.call"])
		r.setOpen(append(serversDown(10), serviceDown("shop"))...)
		r.runUntil(time.Minute)

		r.acceptAll()
		r.runUntil(2 * time.Minute)

		wantContains(t, string(r.mustHaveAccepted(11)[1].Severity), string(critical))
	})
}

// The receiver would otherwise be left with "on", although the policy has last said "off".
func TestNotesKeepTheirOrderWhenTheReceiverReturns(t *testing.T) {
	for name, refusal := range refusalErrors {
		t.Run(name, func(t *testing.T) {
			withNotifier(t, "batch = 1", func(t *testing.T, r *rig) {
				r.failWith(refusal)
				r.notifier.Add("on")
				r.runUntil(time.Minute)
				r.acceptAll()
				r.notifier.Add("off")
				r.runUntil(atLength)

				wantContains(t, r.mustHaveAccepted(2)[1].Text, "off")
			})
		})
	}
}

func TestARefusedNoteBlocksNoAlert(t *testing.T) {
	withNotifier(t, "batch = 1", func(t *testing.T, r *rig) {
		const noService = ""
		r.refuse(refusalErrors["notify.call"], noService)
		r.setOpen(serverDown("shop", 1))
		r.notifier.Add("on")
		r.runUntil(time.Minute)
		r.endProblems()
		r.runUntil(atLength)

		wantContains(t, r.mustHaveAccepted(2)[1].Kind, kindResolved)
	})
}

func TestANoteThatTheBodyFunctionFailsAtBlocksNoLaterNote(t *testing.T) {
	withNotifier(t, "batch = 1", func(t *testing.T, r *rig) {
		r.respond = func(_ context.Context, m Notification) error {
			if strings.Contains(m.Text, "malformed") {
				return refusalErrors["body function"]
			}
			return nil
		}
		r.notifier.Add("malformed")
		r.runUntil(time.Minute)
		r.notifier.Add("backup done")
		r.runUntil(atLength)

		wantContains(t, r.mustHaveAccepted(1)[0].Text, "backup done")
	})
}

func TestANoteThatFailsOnceIsNotOvertaken(t *testing.T) {
	for name, refusal := range refusalErrors {
		t.Run(name, func(t *testing.T) {
			withNotifier(t, "batch = 1", func(t *testing.T, r *rig) {
				r.respond = func(context.Context, Notification) error {
					r.acceptAll()
					return refusal
				}
				r.notifier.Add("on")
				r.notifier.Add("off")
				r.runUntil(atLength)

				wantContains(t, r.mustHaveAccepted(2)[1].Text, "off")
			})
		})
	}
}
