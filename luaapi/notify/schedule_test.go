package notify

import (
	"testing"
	"time"

	"luavs/engine/model"
)

func TestWhenAMessageIsDue(t *testing.T) {
	runScenarios(t, []scenario{
		{
			rule:   "a warning waits for the gather period, and is sent once",
			script: func(r *rig) { r.open(serverDown("shop", 1)) },
			want:   []string{"10s web1 in shop down: refused"},
		},
		{
			rule: "a further problem restarts the gather period",
			script: func(r *rig) {
				r.open(serverDown("shop", 1))
				r.runUntil(5 * time.Second)
				r.open(serverDown("shop", 1), serverDown("shop", 2))
			},
			want: []string{"15s web1 in shop, web2 in shop down: refused"},
		},
		{
			rule:   "a problem that is not covered does not restart it",
			fields: `services = "shop"`,
			script: func(r *rig) {
				r.open(serverDown("shop", 1))
				r.runUntil(5 * time.Second)
				r.open(serverDown("shop", 1), serverDown("blog", 2))
			},
			want: []string{"10s web1 in shop down: refused"},
		},
		{
			rule: "changes of the kernel and drains do not restart it",
			script: func(r *rig) {
				r.open(serverDown("shop", 1))
				r.runUntil(5 * time.Second)
				r.notifier.Observe(model.EventChange)
				r.notifier.Observe(model.EventDrained)
			},
			want: []string{"10s web1 in shop down: refused"},
		},
		{
			rule: "constant events delay a message by six gather periods at most",
			script: func(r *rig) {
				r.open(serverDown("shop", 1))
				for elapsed := 5 * time.Second; elapsed < 2*time.Minute; elapsed += 5 * time.Second {
					r.runUntil(elapsed)
					r.notifier.Observe(model.EventDown)
				}
			},
			want: []string{"1m0s web1 in shop down: refused"},
		},
		{
			rule: "a problem that ends within the gather period is not reported",
			script: func(r *rig) {
				r.open(serverDown("shop", 1), serviceDown("shop"))
				r.runUntil(7500 * time.Millisecond)
				r.open()
			},
		},
		{
			rule: "the next message waits for the pause",
			script: func(r *rig) {
				r.open(serverDown("shop", 1))
				r.runUntil(15 * time.Second)
				r.open()
			},
			want: []string{"10s web1 in shop down: refused", "1m10s Resolved: web1 in shop up again"},
		},
		{
			rule: "a critical problem does not wait for the pause",
			script: func(r *rig) {
				r.open(serverDown("shop", 1))
				r.runUntil(15 * time.Second)
				r.open(serverDown("shop", 1), serviceDown("shop"))
			},
			want: []string{"10s web1 in shop down: refused", "22.5s shop has no server"},
		},
		{
			rule:   "a refresh repeats open and undecided problems",
			fields: `refresh = "4m"`,
			script: func(r *rig) {
				down := serverDown("shop", 1)
				r.open(down)
				r.runUntil(5 * time.Minute)
				r.open()
				r.edit(func(list *model.ProblemList) { list.Undecided = map[model.ProblemKey]bool{down.Key(): true} })
			},
			want: []string{
				"0s web1 in shop down: refused",
				"4m0s web1 in shop down: refused",
				"8m0s web1 in shop down: refused",
			},
		},
		{
			rule: "a new server has a grace period",
			script: func(r *rig) {
				down := serverDown("shop", 1)
				r.open(down)
				r.edit(func(list *model.ProblemList) {
					list.Startups = map[model.ProblemKey]model.Startup{down.Key(): {Since: time.Now()}}
				})
			},
			want: []string{"1m10s web1 in shop down: refused"},
		},
		{
			rule: "a roll can extend the grace period",
			script: func(r *rig) {
				down := serverDown("shop", 1)
				startup := model.Startup{Since: time.Now(), Awaited: time.Now().Add(3 * time.Minute)}
				r.open(down)
				r.edit(func(list *model.ProblemList) {
					list.Startups = map[model.ProblemKey]model.Startup{down.Key(): startup}
				})
			},
			want: []string{"3m10s web1 in shop down: refused"},
		},
	})
}
