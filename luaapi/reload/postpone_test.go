package reload

import (
	"testing"
	"time"
)

var withBusyHandler = twoFiles.with(files{"a.lua": service(1, 1) + `
	on("start", function() sleep "12s" print "finished" end)
	on("reload", function() print "reloaded" end)`})

func (b *testbed) expectPostponed(names ...string) {
	b.t.Helper()
	got, err := b.set.Postponed(b.t.Context())
	must(b.t, err)
	expect(b.t, "postponed files", got, b.pathsOf(names...))
}

func TestAReloadWaitsForTheWorkOfAnUnchangedPolicy(t *testing.T) {
	withBusyHandler.simulate(t, func(t *testing.T, b *testbed) {
		b.write("b.lua", service(2, 5))

		b.reload()

		b.expectTableAfter(11*time.Second, "1=1 2=5")
		b.expectPostponed("a.lua")
		pass(pollInterval)
		b.expectPostponed()
		b.expectLogged("msg=finished", 1)
		b.expectLogged("msg=reloaded", 1)
	})
}

func TestFurtherRequestsDoNotExtendAPostponement(t *testing.T) {
	const job = `every("5s", function() sleep "1h" end)`
	twoFiles.with(files{"a.lua": service(1, 1) + job}).simulate(t, func(t *testing.T, b *testbed) {
		pass(2 * pollInterval)
		b.reload()
		pass(10*time.Minute - time.Second)

		b.reload()

		b.expectPostponed("a.lua")
		b.expectLogged("has unfinished work", 1)
		pass(time.Second + quietTime)
		b.expectPostponed()
	})
}

// withLaterJob has a handler that runs for the first 12 seconds, and a long job that begins in the meantime.
var withLaterJob = twoFiles.with(files{"a.lua": service(1, 1) + `
	on("start", function() sleep "12s" end)
	every("8s", function() sleep "1m" end)`})

func TestAReloadDoesNotWaitForWorkThatBeganAfterTheRequest(t *testing.T) {
	withLaterJob.simulate(t, func(t *testing.T, b *testbed) {
		b.reload()

		pass(30 * time.Second)

		b.expectPostponed()
	})
}

func TestASecondRequestAlsoWaitsForWorkThatBeganAfterTheFirst(t *testing.T) {
	withLaterJob.simulate(t, func(t *testing.T, b *testbed) {
		b.reload()
		pass(10 * time.Second)

		b.reload()

		pass(20 * time.Second)
		b.expectPostponed("a.lua")
	})
}

func TestReloadNowCancelsTheWorkOfAnUnchangedPolicy(t *testing.T) {
	withBusyHandler.simulate(t, func(t *testing.T, b *testbed) {
		must(t, b.set.ReloadNow(t.Context()))

		b.expectPostponed()
		b.expectLoads(4, 0)
	})
}

func TestARejectedFileDoesNotCountAsPostponed(t *testing.T) {
	withBusyHandler.simulate(t, func(t *testing.T, b *testbed) {
		b.reload()

		b.write("a.lua", syntaxError)

		b.awaitProblems("a.lua:1")
		b.expectPostponed()
	})
}

func TestEndlessWorkDoesNotPostponeAReload(t *testing.T) {
	const endless = `local function tick() after("1h", tick) end tick()`
	oneFile.with(files{"web.lua": service(1, 1) + endless}).simulate(t, func(t *testing.T, b *testbed) {
		b.eval("web.lua", `spawn(sleep, "1h")`)

		b.reload()

		b.expectLoads(2, 0)
	})
}

func TestAChangedPolicyDoesNotWaitForItsWork(t *testing.T) {
	s := oneFile.with(files{"web.lua": `require "farm" after("1h", print)`, "farm.lua": service(1, 1)})
	s.simulate(t, func(t *testing.T, b *testbed) {
		b.write("farm.lua", service(1, 2))

		b.reload()

		b.expectTableAfter(0, "1=2")
		b.awaitLogged(`work="after web.lua:1#1"`)
		b.stop()
		b.awaitLogged("LuaVS was stopped")
	})
}
