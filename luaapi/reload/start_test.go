package reload

import (
	"strings"
	"testing"
	"time"

	"luavs/engine/model/problem"
	"luavs/internal/testkit/servertest"
)

// Tests that read saved versions must not be parallel: a process has one encryption key, which each store replaces.

// threeSites has the table "1=1 2=7 3=1". Its b.lua reads two other files.
var threeSites = setup{
	files: files{
		"a.lua":          service(1, 1),
		"b.lua":          "require 'lib.farm'(tonumber(data.load('lib/weight.txt')[1]))",
		"c.lua":          service(3, 1),
		"lib/farm.lua":   edit(farm, "10.0.0.1", "10.0.0.2"),
		"lib/weight.txt": "7",
	},
	savesState: true,
}

// stopWithoutSavedVersion leaves the saved state of a file as release 0.1.0 does.
func (b *testbed) stopWithoutSavedVersion(file string) {
	b.t.Helper()
	must(b.t, b.store.SaveVersion(b.path(file), nil))
	b.stop()
}

func TestStartJudgesEachFileAlone(t *testing.T) {
	twoFiles.with(files{"b.lua": syntaxError, "c.lua": service(3, 1)}).simulate(t, func(t *testing.T, b *testbed) {
		b.awaitTable("1=1 3=1")
		b.awaitProblems("b.lua:1: ")
		b.awaitLogged(`msg="policy not applied; it has no good version"`)

		b.write("b.lua", service(2, 5))
		b.awaitTable("1=1 2=5 3=1")
		b.awaitNoProblems()
	})
}

func TestARejectedFileIsMissedOnlyIfItMightDeclareAVirtualServer(t *testing.T) {
	for text, isMissed := range map[string]bool{
		"-- virtual_server '10.0.0.1:80' {}":        false,
		"local web = check.tcp {}":                  false,
		"local web1 = real_server '192.168.0.1:80'": false,
		syntaxError:                         true,
		"error 'too early'":                 true,
		"virtual_sever '10.0.0.1:80' {}":    true,
		"virtual_server '10.0.0.1:80'":      true,
		"virtual_server { fwmark = 'one' }": true,
		"data.follow 'sites' {}":            true,
		"for _, vip in ipairs(data.load 'none.txt') do virtual_server(vip) {} end": true,
	} {
		site := setup{files: files{"a.lua": "every('1h', function() end)", "b.lua": text}}
		site.simulate(t, func(t *testing.T, b *testbed) {
			b.awaitProblems("b.lua")
			pass(time.Minute)

			health, err := b.engine.Health(t.Context(), b.path("a.lua"))

			must(t, err)
			expect(t, text+": is missed", health.LacksPolicy, isMissed)
		})
	}
}

func TestStartFailsIfNothingCanBeActivated(t *testing.T) {
	b := setup{
		files: files{"b.lua": syntaxError, "c.lua": "virtual_server 'here' {}"},
		paths: []string{".", "none.lua"},
	}.prepare(t)

	err := b.tryStart()

	expectError(t, err, "b.lua:1", "c.lua:1", "none.lua: no such file")
	expect(t, "table", b.table(), "")
}

func TestStartUsesTheLastGoodVersion(t *testing.T) {
	for name, tt := range map[string]struct {
		written files
		removed []string
		problem string
	}{
		"half a file":               {written: files{"b.lua": "require 'lib.farm'("}, problem: "b.lua:1: "},
		"an empty file":             {written: files{"b.lua": ""}, problem: "the file is empty"},
		"a broken required file":    {written: files{"lib/farm.lua": "return {"}, problem: "farm.lua:1: "},
		"missing files":             {removed: []string{"lib/farm.lua", "lib/weight.txt"}, problem: "b.lua:1: "},
		"a service of another file": {written: files{"b.lua": service(1, 9)}, problem: "already declared by policy"},
	} {
		t.Run(name, func(t *testing.T) {
			threeSites.simulate(t, func(t *testing.T, b *testbed) {
				b.expectTableAfter(time.Second, "1=1 2=7 3=1")
				since := b.active("b.lua").src.since
				b.stop()
				b.write("a.lua", service(1, 2))
				b.writeAll(tt.written)
				for _, file := range tt.removed {
					b.remove(file)
				}

				// The second start uses what the first one has saved.
				for range 2 {
					b.reboot()
					b.awaitTable("1=2 2=7 3=1")
					b.awaitProblems(tt.problem)
					expect(t, "time of the old version", b.active("b.lua").src.since.UTC(), since.UTC())
				}

				note := "b.lua: still running the last good version, loaded " + since.Format(time.DateTime)
				expectError(t, b.set.Reload(t.Context()), tt.problem, note)
				b.awaitProblems(note)
				b.awaitLogged(`msg="policy not applied; keeping its last good version" policy=`)

				b.write("b.lua", service(2, 8))
				b.awaitNoProblems()
				b.awaitTable("1=2 2=8 3=1")
			})
		})
	}
}

func TestAStartWithoutErrorsDoesNotLoadTheLastGoodVersion(t *testing.T) {
	const announcement = `log.info "the old version is loading"`
	threeSites.with(files{"a.lua": service(1, 1) + announcement}).simulate(t, func(t *testing.T, b *testbed) {
		b.expectLogged("the old version is loading", 1)
		b.stop()
		b.write("a.lua", service(1, 2))

		b.reboot()

		b.awaitTable("1=2 2=7 3=1")
		b.expectLogged("the old version is loading", 1)
	})
}

func TestALastGoodVersionThatNoLongerLoadsIsDropped(t *testing.T) {
	policy := service(1, 1) + `assert(not store.get("broken"))`
	threeSites.with(files{"a.lua": policy}).simulate(t, func(t *testing.T, b *testbed) {
		b.eval("a.lua", `store.set("broken", true)`)

		b.reboot()

		b.awaitTable("2=7 3=1")
		b.expectLogged("cannot use the last good version", 1)
	})
}

func TestDeletedFilesAreNotRestored(t *testing.T) {
	threeSites.simulate(t, func(t *testing.T, b *testbed) {
		b.stop()
		b.remove("a.lua")
		b.write("c.lua", syntaxError)
		b.reboot()
		b.awaitTable("2=7 3=1")

		// A new file of the same name does not get the old version either.
		b.write("a.lua", syntaxError)
		b.awaitProblems("a.lua:1", "c.lua:1")
		b.reboot()
		b.awaitTable("2=7 3=1")
	})
}

// A virtual server may have moved to the file with the error. Its old owner keeps it then, as at a reload.
func TestStartKeepsVirtualServersThatMayHaveMoved(t *testing.T) {
	setup{files: threeServices.files, savesState: true}.simulate(t, func(t *testing.T, b *testbed) {
		b.stop()
		b.write("m.lua", service(1, 9))
		b.write("n.lua", service(3, 9)+service(2, 9)+"}")

		b.reboot()

		b.awaitTable("1=1 2=1 3=1")
		b.awaitProblems("m.lua: no longer declares virtual server tcp 10.0.0.2:80, which may have moved", "n.lua:3")

		b.write("n.lua", service(3, 9)+service(2, 9))
		b.awaitTable("1=9 2=9 3=9")
		b.awaitNoProblems()
	})
}

func TestServicesOfAFileWithoutAGoodVersionStayInTheKernel(t *testing.T) {
	threeSites.simulate(t, func(t *testing.T, b *testbed) {
		b.awaitTable("1=1 2=7 3=1")
		b.stopWithoutSavedVersion("b.lua")
		b.write("b.lua", syntaxError)

		b.start()
		b.awaitProblems("b.lua:1")
		b.awaitLogged("it has no good version")

		b.write("a.lua", service(1, 2))
		b.awaitTable("1=2 2=7 3=1")

		b.write("b.lua", service(2, 8))
		b.awaitTable("1=2 2=8 3=1")
	})
}

// A policy whose files are too large to be saved leaves no older version behind.
func TestPoliciesThatAreTooLargeAreNotSaved(t *testing.T) {
	servertest.Slow(t)
	policy := "for _, name in ipairs(data.load 'names.txt') do data.load(name) end\n" + service(2, 1)
	s := twoFiles.with(files{"b.lua": policy, "names.txt": "small.txt", "small.txt": "x"})
	s.savesState = true
	s.simulate(t, func(t *testing.T, b *testbed) {
		b.awaitTable("1=1 2=1")
		names := []string{"a.txt", "b.txt", "c.txt", "d.txt", "e.txt"}
		comment := strings.Repeat("#", 4<<20)
		for _, name := range names {
			b.write(name, comment)
		}

		b.write("names.txt", strings.Join(names, "\n"))

		b.awaitLogged(`level=WARN msg="policy is too large to be saved`)
		expectProblems(t, b.problemsAt(time.Now()), problem.PolicyUnsaved)

		b.stop()
		b.write("b.lua", syntaxError)
		b.reboot()
		b.awaitProblems("b.lua:1: ")
		b.awaitTable("1=1")
	})
}

func TestTheLastGoodVersionTellsAnEmptyFileFromAMissingOne(t *testing.T) {
	s := oneFile.with(files{"web.lua": serviceWithWeight(1, `pcall(data.load, "flag.txt") and 2 or 1`)})
	s.savesState = true
	s.simulate(t, func(t *testing.T, b *testbed) {
		b.awaitTable("1=1")
		b.write("flag.txt", "")
		b.awaitTable("1=2")
		b.stop()
		b.write("web.lua", syntaxError)

		b.reboot()

		b.expectTableAfter(pollInterval, "1=2")
	})
}
