package notify

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"luavs/engine/model/problem"
)

// A limitedPager accepts ten messages in any minute, from all directors together.
type limitedPager struct {
	mu     sync.Mutex
	recent []time.Time

	// accepted has the messages since the last call of take, as in "problem site1".
	accepted []string
}

func (p *limitedPager) respond(_ context.Context, m Notification) error {
	const limit = 10
	p.mu.Lock()
	defer p.mu.Unlock()
	p.recent = slices.DeleteFunc(p.recent, func(at time.Time) bool { return time.Since(at) >= time.Minute })
	if len(p.recent) == limit {
		return &statusError{status: http.StatusTooManyRequests}
	}
	p.recent = append(p.recent, time.Now())
	p.accepted = append(p.accepted, m.Kind+" "+m.Service)
	return nil
}

func (p *limitedPager) take() (accepted []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	accepted, p.accepted = p.accepted, nil
	return accepted
}

// manyOutages returns the outages of site1, site2 and so on.
func manyOutages(count int) []problem.Problem {
	var names []string
	for i := range count {
		names = append(names, fmt.Sprint("site", i+1))
	}
	return outagesOf(names...)
}

func countDistinct(texts []string) int {
	return len(slices.Compact(slices.Sorted(slices.Values(texts))))
}

// withInterruptedRefresh runs a test at 30m30s, when the pager has accepted ten repeats of 35 open outages.
func withInterruptedRefresh(t *testing.T, test func(*rig, *limitedPager)) {
	withNotifier(t, `refresh = "30m", batch = 1`, func(_ *testing.T, r *rig) {
		r.runUntil(time.Second)
		r.setOpen(manyOutages(35)...)
		r.runUntil(29 * time.Minute)
		pager := &limitedPager{}
		r.respond = pager.respond
		r.runUntil(30*time.Minute + 30*time.Second)
		test(r, pager)
	})
}

// replace is like load, but continues the previous version, as a reload of a running daemon does.
func (r *rig) replace(fields string) {
	previous := r.notifier
	r.load(fields)
	r.notifier.TakeOver(previous)
}

func TestAnInterruptedRefreshContinuesWhereItStopped(t *testing.T) {
	withInterruptedRefresh(t, func(r *rig, pager *limitedPager) {
		r.replace(r.fields)
		r.runUntil(55 * time.Minute)

		if got := pager.take(); len(got) != 35 || countDistinct(got) != 35 {
			r.t.Errorf("got %d messages about %d outages, want one about each of 35", len(got), countDistinct(got))
		}
		wantError(r.t, r.runErr, "")
	})
}

func TestAnEditBeginsAnInterruptedRefreshAgain(t *testing.T) {
	withInterruptedRefresh(t, func(r *rig, pager *limitedPager) {
		pager.take()
		r.replace(`refresh = "1h", batch = 1`)
		r.runUntil(55 * time.Minute)

		if got := countDistinct(pager.take()); got != 35 {
			r.t.Errorf("the edited notifier has sent %d outages, want 35", got)
		}
	})
}

func TestNewsGoesBeforeTheRestOfARefresh(t *testing.T) {
	withInterruptedRefresh(t, func(r *rig, pager *limitedPager) {
		pager.take()
		r.setOpen(append(r.Problems().Open[1:], serverDown("blog", 1), serviceDown("shop"))...)
		r.runUntil(32 * time.Minute)

		got, want := pager.take(), []string{"problem shop", "resolved site1", "problem blog"}
		if len(got) < len(want) || !slices.Equal(got[:len(want)], want) {
			r.t.Errorf("got %q, want %q first", got, want)
		}
	})
}

func TestEachProblemIsRefreshedEvenIfNoRefreshCanFinish(t *testing.T) {
	failAtOne := func(_ context.Context, m Notification) error {
		if m.Service == "site3" {
			return errUnreachable
		}
		return nil
	}
	for name, test := range map[string]struct {
		respond func(context.Context, Notification) error
		want    int
	}{
		"the limit is too low for the interval": {(&limitedPager{}).respond, 25},
		"one repeat always fails":               {failAtOne, 24},
	} {
		t.Run(name, func(t *testing.T) {
			withNotifier(t, `refresh = "1m", batch = 1`, func(t *testing.T, r *rig) {
				r.setOpen(manyOutages(25)...)
				r.runUntil(30 * time.Second)
				r.respond = test.respond
				r.runUntil(10 * time.Minute)
				r.accepted = nil
				r.runUntil(20 * time.Minute)

				var refreshed []string
				for _, m := range r.accepted {
					refreshed = append(refreshed, m.Service)
				}
				if got := countDistinct(refreshed); got != test.want {
					t.Errorf("%d outages were refreshed in ten intervals, want %d", got, test.want)
				}
			})
		})
	}
}

// Rejected warnings never arrive, so they would otherwise count as news for ever, and end each refresh before it began.
func TestRejectedWarningsDoNotStopTheRefreshOfAnOutage(t *testing.T) {
	withNotifier(t, `refresh = "30m", batch = 1`, func(_ *testing.T, r *rig) {
		r.respond = func(_ context.Context, m Notification) error {
			if m.Severity != critical {
				return errBadRequest
			}
			return nil
		}
		r.runUntil(time.Second)
		r.setOpen(append(serversDown(maxRejectionsInARow+1), serviceDown("shop"))...)
		r.runUntil(35 * time.Minute)

		r.mustHaveAccepted(2)
	})
}

func TestASlowRefreshMakesWayForNews(t *testing.T) {
	for name, test := range map[string]struct {
		edit func(open []problem.Problem) []problem.Problem
		want string
		by   time.Duration
	}{
		"a page":       {func(open []problem.Problem) []problem.Problem { return append(open, serviceDown("shop")) }, "problem shop", 15 * time.Second},
		"a resolution": {func(open []problem.Problem) []problem.Problem { return open[1:] }, "resolved site1", 2 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			withNotifier(t, `refresh = "30m", batch = 1`, func(t *testing.T, r *rig) {
				r.runUntil(time.Second)
				r.setOpen(manyOutages(10)...)
				r.runUntil(30*time.Minute - time.Second)

				var editedAt, sentAt time.Time
				r.respond = func(ctx context.Context, m Notification) error {
					if editedAt.IsZero() {
						editedAt = time.Now()
						r.setOpen(test.edit(r.Problems().Open)...)
					}
					if m.Kind+" "+m.Service == test.want && sentAt.IsZero() {
						sentAt = time.Now()
					}
					select {
					case <-time.After(25 * time.Second):
					case <-ctx.Done():
					}
					return ctx.Err()
				}
				r.runUntil(40 * time.Minute)

				if delay := sentAt.Sub(editedAt); delay < 0 || delay > test.by {
					t.Errorf("%q was sent after %v, want at most %v", test.want, delay, test.by)
				}
			})
		})
	}
}

func TestReloadsNeitherRepeatNorPostponeALongRefresh(t *testing.T) {
	withNotifier(t, `refresh = "30m"`, func(_ *testing.T, r *rig) {
		r.runUntil(time.Minute)
		r.setOpen(serviceDown("shop"))
		for minute := range 30 {
			r.runUntil(time.Duration(minute) * time.Minute)
			r.reload()
		}
		r.mustHaveAccepted(1)

		r.runUntil(31 * time.Minute)
		r.mustHaveAccepted(2)
	})
}

// The edit may correct a routing key. If it lengthens the interval, Alertmanager still has the earlier expiry.
func TestAnEditOfTheNotifierRefreshesAtOnce(t *testing.T) {
	withNotifier(t, `refresh = "10m"`, func(_ *testing.T, r *rig) {
		r.setOpen(serviceDown("shop"))
		r.expectAlerts(time.Minute, "problem shop")

		r.load(`refresh = "1h"`)
		r.expectAlerts(2*time.Minute, "problem shop")
	})
}
