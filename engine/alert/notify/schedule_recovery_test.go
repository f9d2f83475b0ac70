package notify

import (
	"context"
	"slices"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/problem"
)

const (
	longPause  = `pause = "15m"`
	shopFails  = "shop has no server"
	shopServes = "Resolved: shop serves its clients again"
)

func TestWhenTheEndOfAnOutageBypassesThePause(t *testing.T) {
	// twoOutages ends the first outage after a minute, and begins the second after a gap.
	twoOutages := func(gap time.Duration, meanwhile func(*model.ProblemList)) func(*rig) {
		return func(r *rig) {
			r.setOpen(serviceDown("shop"))
			r.runUntil(time.Minute)
			r.endProblems()
			r.editList(meanwhile)
			r.runUntil(time.Minute + gap)
			r.setOpen(serviceDown("shop"))
		}
	}
	nothing := func(*model.ProblemList) {}
	flapping := func(list *model.ProblemList) {
		list.Open = []problem.Problem{serverProblem(problem.ServerFlapping, "shop", 1)}
	}
	undecided := func(list *model.ProblemList) {
		list.Open = serversDown(1)
		list.Starting = map[string]bool{"shop": true}
	}
	once := []string{"7.5s " + shopFails}
	runScenarios(t, []scenario{
		{
			rule: "once it has settled, so that the next outage is news", fields: longPause,
			script: twoOutages(40*time.Second, nothing),
			want:   []string{"7.5s " + shopFails, "1m27.5s " + shopServes, "1m47.5s " + shopFails},
		},
		{
			rule: "also if the receiver wants no resolutions", fields: longPause + ", resolved = false",
			script: twoOutages(40*time.Second, nothing),
			want:   []string{"7.5s " + shopFails, "1m47.5s " + shopFails},
		},
		{rule: "not after a brief recovery", fields: longPause, script: twoOutages(25*time.Second, nothing), want: once},
		{rule: "not while a server flaps", fields: longPause, script: twoOutages(time.Minute, flapping), want: once},
		{rule: "not while it is uncertain", fields: longPause, script: twoOutages(time.Minute, undecided), want: once},
	})
}

func TestCriticalNewsOvertakesQueuedWarnings(t *testing.T) {
	const warnings, perMessage = 100, 2 * time.Second
	for name, c := range map[string]struct {
		next   func(problem.Problem) []problem.Problem
		within time.Duration
	}{
		"the end of a problem": {func(problem.Problem) []problem.Problem { return nil }, settleTime},
		"an escalation":        {func(p problem.Problem) []problem.Problem { return []problem.Problem{worsened(p)} }, DefaultGather},
	} {
		withNotifier(t, longPause+", batch = 1", func(t *testing.T, r *rig) {
			r.respond = func(context.Context, Notification) error {
				time.Sleep(perMessage)
				return nil
			}
			first := quorumLost()
			r.setOpen(append(serversDown(warnings), first)...)
			time.AfterFunc(DefaultGather, func() { r.setOpen(append(serversDown(warnings), c.next(first)...)...) })

			r.runUntil(5 * time.Minute)

			later := r.mustHaveAccepted(warnings + 2)[1:]
			ahead := slices.IndexFunc(later, func(m Notification) bool { return m.Severity == critical })
			if time.Duration(ahead)*perMessage > c.within {
				t.Errorf("%s has waited for %d warnings", name, ahead)
			}
		})
	}
}
