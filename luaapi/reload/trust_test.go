package reload

import (
	"fmt"
	"os"
	"testing"

	"luavs/internal/testkit/servertest"
)

// Only a daemon that runs as root rejects files that others can write. Any other can do no more than its user.
var isRoot = os.Geteuid() == 0

func TestAFileThatOthersCanWriteIsRejected(t *testing.T) {
	twoFiles.simulate(t, func(t *testing.T, b *testbed) {
		b.chmod("a.lua", 0o666)

		err := b.set.Reload(t.Context())

		if !isRoot {
			must(t, err)
			return
		}
		expectError(t, err,
			"a.lua can be written by others (-rw-rw-rw-), which lets them control LuaVS; run chmod go-w ")
		b.awaitTable("1=1 2=1")
		b.awaitProblems("can be written by others")

		b.reboot()
		b.awaitTable("2=1")
		b.awaitProblems("can be written by others")
	})
}

// A policy that another user could have deleted stays active.
func TestADeletionByOthersIsRejected(t *testing.T) {
	twoFiles.simulate(t, func(t *testing.T, b *testbed) {
		b.chmod(".", 0o777)

		b.remove("b.lua")

		if !isRoot {
			b.awaitTable("1=1")
			return
		}
		reason := b.dir + " can be written by others"
		b.awaitProblems("a.lua: "+reason, "b.lua: the file is missing, but "+reason)
		b.expectTableAfter(2*absenceGrace, "1=1 2=1")

		b.chmod(".", 0o755)
		b.awaitTable("1=1")
		b.awaitNoProblems()
	})
}

// What a file does while it loads cannot be undone, so one that others can write must not run at all.
func TestARequiredFileIsJudgedBeforeItRuns(t *testing.T) {
	var printed servertest.LogText
	s := oneFile.with(files{"farm.lua": "print 'farm runs' return 2", "list.txt": "3"})
	s.print = func(line string) { fmt.Fprintln(&printed, line) }
	s.simulate(t, func(t *testing.T, b *testbed) {
		b.chmod("farm.lua", 0o666)
		b.chmod("list.txt", 0o666)

		b.write("web.lua", "print(require 'farm') "+service(1, 2))
		if !isRoot {
			b.awaitTable("1=2")
			return
		}
		b.awaitProblems("farm.lua can be written by others")

		b.write("web.lua", "print(data.load('list.txt')[1]) "+service(1, 2))
		b.awaitProblems("list.txt can be written by others")
		b.awaitTable("1=1")
		expect(t, "output", printed.String(), "")

		b.chmod("list.txt", 0o644)
		b.awaitNoProblems()
		b.awaitTable("1=2")
	})
}
