package notify

import (
	"context"
	"net/http"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/problem"
)

func TestWhenAWarningIsSent(t *testing.T) {
	runScenarios(t, []scenario{
		{
			rule:   "a warning waits for the gather period, and is sent once",
			script: func(r *rig) { r.setOpen(serverDown("shop", 1)) },
			want:   []string{"10s web1 in shop down: refused"},
		},
		{
			rule: "a further problem restarts the gather period",
			script: func(r *rig) {
				r.setOpen(serverDown("shop", 1))
				r.runUntil(5 * time.Second)
				r.setOpen(serverDown("shop", 1), serverDown("shop", 2))
			},
			want: []string{"15s shop: 2 servers down: refused"},
		},
		{
			rule:   "a problem that is not covered does not restart the gather period",
			fields: `services = "shop"`,
			script: func(r *rig) {
				r.setOpen(serverDown("shop", 1))
				r.runUntil(5 * time.Second)
				r.setOpen(serverDown("shop", 1), serverDown("blog", 2))
			},
			want: []string{"10s web1 in shop down: refused"},
		},
		{
			rule: "a new list with the same problems, as after a drain, does not restart the gather period",
			script: func(r *rig) {
				r.setOpen(serverDown("shop", 1))
				r.runUntil(5 * time.Second)
				r.editList(func(*model.ProblemList) {})
			},
			want: []string{"10s web1 in shop down: refused"},
		},
		{
			rule: "constant changes delay a message by six gather periods at most",
			script: func(r *rig) {
				lasting := serverDown("shop", 1)
				r.setOpen(lasting)
				for elapsed := 5 * time.Second; elapsed < 2*time.Minute; elapsed += 10 * time.Second {
					r.runUntil(elapsed)
					r.setOpen(lasting, serverDown("shop", 2))
					r.runUntil(elapsed + 5*time.Second)
					r.setOpen(lasting)
				}
			},
			want: []string{"1m0s web1 in shop down: refused"},
		},
		{
			rule: "problems that end within the gather period are not reported, even if one is critical",
			script: func(r *rig) {
				r.setOpen(serverDown("shop", 1), serviceDown("shop"))
				r.runUntil(7500 * time.Millisecond)
				r.endProblems()
			},
		},
		{
			rule: "the next message waits for the pause",
			script: func(r *rig) {
				r.setOpen(serverDown("shop", 1))
				r.runUntil(15 * time.Second)
				r.endProblems()
			},
			want: []string{"10s web1 in shop down: refused", "1m10s Resolved: web1 in shop up again"},
		},
		{
			rule:   "a refresh repeats a problem while it is open, and while it may or may not be over",
			fields: `refresh = "4m"`,
			script: func(r *rig) {
				down := serverDown("shop", 1)
				r.setOpen(down)
				r.runUntil(5 * time.Minute)
				r.editList(func(list *model.ProblemList) {
					list.Open = nil
					list.Undecided = map[problem.Key]bool{down.Key(): true}
				})
			},
			want: []string{
				"0s web1 in shop down: refused",
				"4m0s web1 in shop down: refused",
				"8m0s web1 in shop down: refused",
			},
		},
	})
}

func TestANotifierRunsOftenEnoughForItsShortestDelay(t *testing.T) {
	tests := []struct {
		fields string
		want   time.Duration
	}{
		{`gather = "20s"`, 5 * time.Second},
		{`refresh = "2s"`, time.Second},
		{`gather = "1h"`, firstRetryDelay},
	}
	for _, tt := range tests {
		r := newRig(t)

		r.load(tt.fields)

		if got := r.notifier.Interval(); got != tt.want {
			t.Errorf("with { %s }, got the interval %v, want %v", tt.fields, got, tt.want)
		}
	}
}

// hang is a receiver that does not respond until the sender gives up.
func hang(ctx context.Context, _ Notification) error {
	<-ctx.Done()
	return ctx.Err()
}

func TestNothingHoldsBackACriticalProblem(t *testing.T) {
	const (
		web1Down = "web1 in shop down: refused"
		outage   = "shop has no server"
		inBatch  = outage + " (tcp 10.0.0.1:80, since TIME): all down"
	)
	runScenarios(t, []scenario{
		{
			rule: "it does not wait for the pause after a warning",
			script: func(r *rig) {
				r.setOpen(serverDown("shop", 1))
				r.runUntil(15 * time.Second)
				r.setOpen(serverDown("shop", 1), serviceDown("shop"))
			},
			want: []string{"10s " + web1Down, "22.5s " + outage},
		},
		{
			rule: "it does not wait for other servers that keep failing",
			script: func(r *rig) {
				critical := serviceDown("shop")
				for count := 1; count <= 3; count++ {
					r.setOpen(append(serversDown(count), critical)...)
					r.runUntil(time.Duration(count) * 3 * time.Second)
				}
			},
			want: []string{"7.5s " + outage},
		},
		{
			rule: "it does not wait for the backoff of a receiver that was down",
			script: func(r *rig) {
				r.failWith(errUnreachable)
				r.setOpen(serverDown("shop", 1))
				r.runUntil(25 * time.Second)
				r.acceptAll()
				r.setOpen(serverDown("shop", 1), serviceDown("shop"))
			},
			want: []string{"10s " + web1Down + " FAILED", "20s " + web1Down + " FAILED", "32.5s " + outage},
		},
		{
			rule:   "it does not wait for the next attempt at a rejected message",
			fields: "batch = 1",
			script: func(r *rig) {
				r.failWith(errBadRequest)
				r.notifier.Add("poison")
				r.runUntil(15 * time.Second)
				r.acceptAll()
				r.setOpen(serviceDown("shop"))
			},
			want: []string{"10s poison FAILED", "22.5s " + inBatch, "22.5s poison"},
		},
		{
			rule:   "it overtakes the warnings that wait for a slow receiver",
			fields: "batch = 1",
			script: func(r *rig) {
				r.respond = func(context.Context, Notification) error {
					time.Sleep(5 * time.Second)
					return nil
				}
				r.setOpen(serversDown(3)...)
				time.AfterFunc(11*time.Second, func() {
					r.setOpen(append(serversDown(3), serviceDown("shop"))...)
				})
			},
			want: []string{
				"10s " + web1Down,
				"15s web2 in shop down: refused",
				"22.5s " + inBatch,
				"27.5s web3 in shop down: refused",
			},
		},
		{
			rule: "it interrupts the splitting of a message that a slow receiver has rejected",
			script: func(r *rig) {
				r.respond = func(context.Context, Notification) error {
					r.acceptAll()
					r.setOpen(append(serversDown(2), serviceDown("shop"))...)
					time.Sleep(8 * time.Second)
					return errBadRequest
				}
				r.setOpen(serversDown(2)...)
			},
			want: []string{"10s shop: 2 servers down: refused FAILED", "20.5s " + outage},
		},
		{
			rule: "it interrupts a warning that gets no response",
			script: func(r *rig) {
				r.respond = func(ctx context.Context, m Notification) error {
					r.acceptAll()
					r.setOpen(serverDown("shop", 1), serviceDown("shop"))
					return hang(ctx, m)
				}
				r.setOpen(serverDown("shop", 1))
			},
			want: []string{"10s " + web1Down + " FAILED", "20s " + outage},
		},
	})
}

func TestWhatEvenACriticalProblemWaitsFor(t *testing.T) {
	runScenarios(t, []scenario{
		{
			rule: "the time that the receiver asks for with Retry-After",
			script: func(r *rig) {
				r.failWith(&statusError{status: http.StatusTooManyRequests, retryAfter: 2 * time.Minute})
				r.setOpen(serverDown("shop", 1))
				r.runUntil(15 * time.Second)
				r.acceptAll()
				r.setOpen(serviceDown("shop"))
			},
			want: []string{"10s web1 in shop down: refused FAILED", "2m10s shop has no server"},
		},
		{
			rule: "the response to another critical message, for thirty seconds",
			script: func(r *rig) {
				first := serviceDown("shop")
				r.respond = func(ctx context.Context, m Notification) error {
					r.acceptAll()
					r.setOpen(first, serviceDown("blog"))
					return hang(ctx, m)
				}
				r.setOpen(first)
			},
			want: []string{"7.5s shop has no server FAILED", "40s shop, blog have no server"},
		},
	})
}

func TestASuppressedCriticalProblemDoesNotInterruptADelivery(t *testing.T) {
	withNotifier(t, "batch = 1, grace = '1h'", func(_ *testing.T, r *rig) {
		starting := serverDown("blog", 1)
		starting.Severity = problem.Critical
		r.editList(func(list *model.ProblemList) {
			list.Startups = map[problem.Key]model.Startup{starting.Key(): {Since: time.Now()}}
		})
		r.setOpen(starting)
		r.notifier.Add("one")
		r.notifier.Add("two")

		r.runUntil(5 * time.Minute)

		r.wantTranscript("10s one", "10s two")
	})
}
