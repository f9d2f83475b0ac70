package reload

import (
	"fmt"
	"testing"
	"time"

	"luavs/internal/testkit/servertest"
)

// withSlowLoads is twoFiles, but its policies may use [takes]. A load cannot sleep, so print does that for it.
var withSlowLoads = setup{
	files: twoFiles.files,
	print: func(line string) {
		duration, _ := time.ParseDuration(line)
		time.Sleep(duration)
	},
}

// takes returns a line of Lua that delays a load.
func takes(duration time.Duration) string { return fmt.Sprintf("print '%v'\n", duration) }

func TestReloadWaitsForSlowFiles(t *testing.T) {
	withSlowLoads.simulate(t, func(t *testing.T, b *testbed) {
		b.write("a.lua", takes(2*time.Second)+"error 'no'")

		err := b.set.Reload(t.Context())

		expectError(t, err, "a.lua:2")
		_, rejected := b.set.Loads()
		expect(t, "rejected files", rejected, 1)
	})
}

func TestReloadReplacesASlowFileThatHasNotChanged(t *testing.T) {
	s := withSlowLoads.with(files{"a.lua": takes(2*time.Second) + service(1, 1)})
	s.simulate(t, func(t *testing.T, b *testbed) {
		b.expectTableAfter(time.Minute, "1=1 2=1")
		b.expectLoads(2, 0)

		err := b.set.Reload(t.Context())

		expect(t, "the error", err, nil)
		pass(time.Minute)
		b.expectLoads(4, 0)
	})
}

func TestASlowFileDoesNotDelayTheOthers(t *testing.T) {
	withSlowLoads.simulate(t, func(t *testing.T, b *testbed) {
		b.write("a.lua", takes(2*time.Second)+service(1, 5))
		b.write("b.lua", service(2, 5))

		b.expectTableAfter(time.Second, "1=1 2=5")
		b.awaitProblems("a.lua: still loading")
		b.expectTableAfter(time.Second, "1=5 2=5")
		b.expectLoads(4, 0)
		b.expectLogged("problem fixed", 0)
	})
}

// slowWeight has a policy that reads a weight from a data file, and then takes two seconds before it uses that.
var slowWeight = withSlowLoads.with(files{
	"a.lua":      `local weight = data.load("weight.txt")[1] ` + takes(2*time.Second) + serviceWithWeight(1, "assert(tonumber(weight))"),
	"weight.txt": "1",
})

func TestAnEditDuringASlowLoadIsApplied(t *testing.T) {
	for _, firstEdit := range []string{"2", "invalid"} {
		slowWeight.simulate(t, func(t *testing.T, b *testbed) {
			b.awaitTable("1=1 2=1")
			b.write("weight.txt", firstEdit)
			pass(time.Second)

			b.write("weight.txt", "3")

			b.expectTableAfter(4*time.Second, "1=3 2=1")
			b.awaitNoProblems()
		})
	}
}

func TestARequestDuringASlowLoadReadsTheFilesAgain(t *testing.T) {
	unwatched := slowWeight
	unwatched.configure = (*Set).IgnoreChanges
	unwatched.simulate(t, func(t *testing.T, b *testbed) {
		b.awaitTable("1=1 2=1")
		b.write("weight.txt", "2")
		go b.set.Reload(t.Context())
		pass(time.Second)
		b.write("weight.txt", "3")

		b.reload()

		b.expectTableAfter(0, "1=3 2=1")
	})
}

func TestAStartWaitsForASlowFileIfNothingElseCanRun(t *testing.T) {
	slow := takes(2 * time.Second)
	for name, tt := range map[string]struct {
		savesState bool
		weight     int
	}{
		"without a saved version":  {false, 2},
		"with the same text saved": {true, 1},
		"with an older text saved": {true, 2},
	} {
		t.Run(name, func(t *testing.T) {
			s := withSlowLoads.with(files{"a.lua": slow + service(1, 1)})
			s.paths = []string{"a.lua"}
			s.savesState = tt.savesState
			s.simulate(t, func(t *testing.T, b *testbed) {
				b.expectTableAfter(0, "1=1")
				b.stop()
				b.write("a.lua", slow+service(1, tt.weight))

				b.reboot()

				b.expectTableAfter(0, fmt.Sprintf("1=%d", tt.weight))
				pass(time.Second)
				b.expectLoads(1, 0)
			})
		})
	}
}

func TestStartDoesNotWaitForAnEndlessLoop(t *testing.T) {
	servertest.Slow(t)
	b := threeSites.run(t)
	b.stop()
	b.write("a.lua", "while true do end")
	b.write("d.lua", "while true do pcall(data.load, 'none.txt') end")
	b.configure = skipSlowFiles

	b.reboot()

	b.awaitTable("1=1 2=7 3=1")
	b.awaitProblems("a.lua: still loading", "d.lua: still loading")

	b.write("c.lua", service(3, 5))
	b.awaitTable("1=1 2=7 3=5")
	b.awaitProblems("a.lua: still loading", "d.lua: still loading")

	b.write("d.lua", service(4, 1))
	b.awaitTable("1=1 2=7 3=5 4=1")
}

// This takes the five seconds of CPU time that a file may use to load. TestALoadThatNeverEndsIsAMistake is the quick
// test of a load that never ends.
func TestExtendedAnEndlessLoopAtTheStartBecomesAProblem(t *testing.T) {
	servertest.Extended(t)
	b := threeSites.run(t)
	b.stop()
	b.write("a.lua", "while true do end")
	b.configure = skipSlowFiles

	b.reboot()

	// On a busy machine, the load exceeds loadTimeout before its budget. Both messages have these words.
	b.awaitProblems("endless loop")
}

func TestADeletedFileIsForgottenAfterASlowStart(t *testing.T) {
	s := withSlowLoads.with(files{"slow.lua": takes(2*time.Second) + service(3, 1)})
	s.savesState = true
	s.simulate(t, func(t *testing.T, b *testbed) {
		b.awaitTable("1=1 2=1 3=1")
		b.stop()
		b.remove("b.lua")
		b.start()
		b.expectTableAfter(time.Minute, "1=1 3=1")

		b.write("b.lua", syntaxError)

		b.expectTableAfter(time.Minute, "1=1 3=1")
	})
}

func TestARequestMovesAVirtualServerBetweenSlowFilesThatAreNotWatched(t *testing.T) {
	unwatched := withSlowLoads
	unwatched.configure = (*Set).IgnoreChanges
	unwatched.simulate(t, func(t *testing.T, b *testbed) {
		b.writeAll(files{"a.lua": takes(2*time.Second) + service(2, 5), "b.lua": takes(3*time.Second) + service(1, 5)})

		go b.set.Reload(t.Context())

		b.expectTableAfter(10*time.Second, "1=5 2=5")
	})
}
