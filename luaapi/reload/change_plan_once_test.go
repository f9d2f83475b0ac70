package reload

import (
	"testing"
	"time"

	"luavs/engine/config"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/store"
)

func TestWhichFileIsRejectedForAJobWithoutOnce(t *testing.T) {
	var (
		job      = config.Config{Name: "job", Jobs: []model.Job{{Tracking: &model.Tracking{LacksOnceAt: "job:1"}}}}
		fixed    = config.Config{Name: "job", Jobs: []model.Job{{Tracking: &model.Tracking{}}}}
		pair     = config.Config{Name: "vips", VIPs: []vrrp.Spec{{Name: "web", Policy: "vips", ID: 51}}}
		announce = config.Config{Name: "vips", VIPs: []vrrp.Spec{{Name: "web", Policy: "vips"}}}
		flagged  = config.Config{Name: "job", Jobs: job.Jobs, IsSharedByFlag: true}
	)
	for name, tt := range map[string]struct {
		active, next configs
		want         string
	}{
		"a lone director":          {configs{}, configs{"job": job, "vips": announce}, "job vips"},
		"a start":                  {configs{}, configs{"job": job, "vips": pair}, "!job vips"},
		"the flag --share":         {configs{}, configs{"job": flagged}, "!job"},
		"the job is added":         {configs{"vips": pair}, configs{"job": job}, "!job"},
		"the vrrp is added":        {configs{"job": job}, configs{"vips": pair}, "!vips"},
		"both are edited":          {configs{"job": job}, configs{"job": fixed, "vips": pair}, "job vips"},
		"beside a last good job":   {configs{"job": job, "vips": pair}, configs{"vips": pair}, "vips"},
		"the vrrp is then removed": {configs{"job": job, "vips": pair}, configs{"job": job, "vips": {}}, "job vips"},
	} {
		plan := newChangePlan()
		plan.active, plan.next = tt.active, tt.next

		plan.resolve()

		expect(t, name, outcomeOf(plan), tt.want)
	}
}

func TestALastGoodVersionWithoutOnceRunsUntilItIsEdited(t *testing.T) {
	inv := newInventory(`{"a": [1, 1]}`)
	policy := inv.policy("") + ` vrrp "web" { interface = "eth0", id = 51 } cron("0 3 * * *", print)`
	site := inv.followedBy(service(9, 1))
	site.savesState = true
	site.simulate(t, func(t *testing.T, b *testbed) {
		const wait = 10 * time.Second
		b.awaitTable("9=1")
		// No release but an earlier one would save this text.
		must(t, b.store.SaveVersion(b.path("web.lua"), &store.Version{Text: []byte(policy), Since: time.Now()}))
		b.stop()
		b.write("web.lua", policy)

		b.reboot()

		b.expectTableAfter(wait, "1=1")
		inv.set(`{"a": [1, 2]}`)
		b.expectTableAfter(wait, "1=2")
		b.awaitNoProblems()

		b.write("web.lua", policy+" -- edited")
		b.awaitProblems("cron needs the option once")
		inv.set(`{"a": [1, 3]}`)
		b.expectTableAfter(wait, "1=3")
	})
}
