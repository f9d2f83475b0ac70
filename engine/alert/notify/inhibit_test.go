package notify

import (
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/problem"
)

func TestFlappingReplacesTheOutagesOfAServer(t *testing.T) {
	flap := func(r *rig) {
		flapping := serverProblem(problem.ServerFlapping, "shop", 1)
		r.setOpen(flapping, serverDown("shop", 1))
		r.runUntil(time.Minute)
		r.setOpen(flapping)
	}
	runScenarios(t, []scenario{
		{
			rule:   "only the flapping is reported",
			script: flap,
			want:   []string{"10s web1 in shop flapping: refused"},
		},
		{
			rule:   "a notifier that ignores flapping reports each outage",
			fields: `ignore = "server-flapping"`,
			script: flap,
			want:   []string{"10s web1 in shop down: refused", "1m10s Resolved: web1 in shop up again"},
		},
	})
}

func TestAServerThatIsStartingIsReportedAfterItsGracePeriod(t *testing.T) {
	// start adds a server that is down. A rolling restart may be waiting for it for some time.
	start := func(rollWaits time.Duration) func(*rig) {
		return func(r *rig) {
			down := serverDown("shop", 1)
			startup := model.Startup{Since: time.Now(), Awaited: time.Now().Add(rollWaits)}
			r.editList(func(list *model.ProblemList) {
				list.Open = []problem.Problem{down}
				list.Startups = map[problem.Key]model.Startup{down.Key(): startup}
			})
		}
	}
	runScenarios(t, []scenario{
		{
			rule:   "the period is one minute by default",
			script: start(0),
			want:   []string{"1m10s web1 in shop down: refused"},
		},
		{
			rule:   "the field grace sets the period",
			fields: `grace = "2m"`,
			script: start(0),
			want:   []string{"2m10s web1 in shop down: refused"},
		},
		{
			rule:   "a rolling restart can extend the period",
			script: start(3 * time.Minute),
			want:   []string{"3m10s web1 in shop down: refused"},
		},
	})
}
