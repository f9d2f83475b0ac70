package reload

import (
	"strings"
	"testing"
	"time"

	"luavs/engine/control/request"
)

// The hash of these functions is the same in each version. Each has a task, which shares the fate of its run.
const oldRunFunctions = `local function export() print "begin" wait(spawn(sleep, "30s")) print "end" end
	local function edited() print "begin" wait(spawn(sleep, "30s")) print "end" return end
	local function other() end
`

func TestWhichJobAnOldRunBelongsTo(t *testing.T) {
	const (
		named   = `every("1s", { name = "a" }, export) `
		unnamed = `every("1s", export) `
		renamed = `every("2s", { name = "b" }, export) `
		setUp   = `on({ "start", "reload" }, function() ` + named + `end)`

		// The function of each site differs only in a captured value.
		ofSite = `local function of(site) return function() export(site) end end `

		waits     = "begin end begin"
		cancelled = "begin"
		restarts  = "begin begin end begin"
	)
	for name, test := range map[string]struct {
		versions []string
		want     string
	}{
		"the same name":                 {[]string{named, `every("2s", { name = "a" }, edited)`}, waits},
		"the same schedule":             {[]string{unnamed, `every("1s", edited)`}, waits},
		"the same schedule with a name": {[]string{unnamed, `every("1s", { name = "a" }, edited)`}, waits},
		"the same function":             {[]string{unnamed, `every("2s", export)`}, waits},
		"a changed captured value":      {[]string{ofSite + `every("1s", of(1))`, ofSite + `every("2s", of(2))`}, waits},
		"another site of a loop": {[]string{
			ofSite + `every("1s", of(1)) cron("0 3 * * *", of(2))`, ofSite + `cron("0 4 * * *", of(3)) cron("0 3 * * *", of(2))`,
		}, cancelled},
		"a first name":                        {[]string{unnamed, renamed}, waits},
		"no name any more":                    {[]string{named, unnamed}, waits},
		"a chain of edits":                    {[]string{named, renamed, `every("2s", { name = "b" }, edited)`}, waits},
		"the first name again":                {[]string{named, renamed, named}, waits},
		"the name returns to another job":     {[]string{named, renamed, `every("2s", { name = "a" }, edited)`}, waits},
		"a job of set-up code":                {[]string{setUp, setUp}, waits},
		"a deleted job of set-up code":        {[]string{setUp, ""}, "begin end"},
		"a deleted job":                       {[]string{named, ""}, cancelled},
		"a job that is cancelled at the load": {[]string{named, `every("1s", { name = "a" }, export):cancel()`}, cancelled},
		"a renamed job that is deleted":       {[]string{named, renamed, ""}, cancelled},
		"the first of two with one schedule":  {[]string{unnamed + `every("1s", other)`, `every("1s", other)`}, cancelled},
		"a function that continues another":   {[]string{named + `cron("0 3 * * *", export)`, `cron("0 3 * * *", export)`}, cancelled},
		"another name and function":           {[]string{named, `every("1s", { name = "b" }, edited)`}, restarts},
	} {
		t.Run(name, func(t *testing.T) {
			withEditedPolicy(t, "", oldRunFunctions+test.versions[0], func(p *editedPolicy) {
				for _, code := range test.versions[1:] {
					p.code = oldRunFunctions + code
					p.edit()
					pass(5 * time.Second)
				}
				p.expectStepsAfter(35*time.Second, test.want)
			})
		})
	}
}

// Whoever renames and edits a running backup in one step loses that run, and must learn of it.
func TestTheLostRunOfARareJobIsAProblem(t *testing.T) {
	withEditedPolicy(t, "", oldRunFunctions+`nightly(export)`, func(p *editedPolicy) {
		p.runNightly()
		p.code = oldRunFunctions + `cron("0 3 * * *", { name = "backup" }, edited)`
		p.edit()
		p.expectStepsAfter(time.Minute, "begin")
		p.expectWarning("job nightly was interrupted because a reload has removed its job")
	})
}

func TestDeletingAFrequentJobIsNoProblem(t *testing.T) {
	withEditedPolicy(t, "", oldRunFunctions+`every("1s", export)`, func(p *editedPolicy) {
		p.code = ""
		p.edit()
		p.expectStepsAfter(time.Minute, "begin")
		p.expectWarning("")
	})
}

func TestAnOperatorCannotStartARenamedJobBesideItsOldRun(t *testing.T) {
	withEditedPolicy(t, "", oldRunFunctions+`nightly(export)`, func(p *editedPolicy) {
		p.runNightly()
		p.code = oldRunFunctions + `cron("0 3 * * *", { name = "backup" }, export)`
		p.edit()

		_, err := p.engine.RunJob(p.t.Context(), request.Job{Name: "backup"})

		if err == nil || !strings.Contains(err.Error(), "has been running") {
			t.Errorf("got the error %v, want a refusal", err)
		}
	})
}

func TestAnOldRunThatKeepsACorrectionFromStartingIsAProblem(t *testing.T) {
	const (
		loop = `while not store.get(key) do sleep(1) end `
		job  = `every("2s", { name = "sync" }, function() ` + loop + `end)`
	)
	for name, code := range map[string]string{
		"its text":              strings.Replace(job, "key", `"raedy"`, 1),
		"a local":               `local key = "raedy" ` + job,
		"a global":              `key = "raedy" ` + job,
		"a helper":              `function await() local key = "raedy" ` + loop + `end every("2s", function() await() end)`,
		"a global further down": `every("2s", function() await() end) function await() ` + loop + `end key = "raedy"`,
		"set-up code":           `local key = "raedy" on({ "start", "reload" }, function() ` + job + ` end)`,
	} {
		t.Run(name, func(t *testing.T) {
			withEditedPolicy(t, "", code, func(p *editedPolicy) {
				p.eval("web.lua", `store.set("ready", true)`)
				p.code = "\n" + code + ` other = 1`
				p.edit()
				pass(20 * time.Second)
				p.expectWarning("")

				p.code = strings.Replace(code, "raedy", "ready", 1)
				p.edit()
				pass(20 * time.Second)
				p.expectWarning("luavs reload --now")

				must(p.t, p.set.ReloadNow(p.t.Context()))
				pass(20 * time.Second)
				p.expectWarning("")
			})
		})
	}
}

func TestAnEditIsNoProblemUntilARunIsSkipped(t *testing.T) {
	withEditedPolicy(t, "", oldRunFunctions+`nightly(export)`, func(p *editedPolicy) {
		p.runNightly()
		p.code = oldRunFunctions + `nightly(edited)`
		p.edit()
		pass(20 * time.Second)
		p.expectWarning("")
	})
}
