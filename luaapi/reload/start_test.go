package reload

import (
	"context"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"luavs/checks/servertest"
	"luavs/engine/model"
	"luavs/engine/state"
	"luavs/ipvs"
)

// threeSites are files for a directory p: one of them reads others.
var threeSites = map[string]string{
	"p/a.lua": service(1, 1), "p/c.lua": service(3, 1),
	"p/b.lua":          "require 'lib.farm'(tonumber(data.load('lib/weight.txt')[1]))",
	"p/lib/farm.lua":   "return function(w) virtual_server '10.0.0.2:80' { real_server '192.168.0.1:80' { weight = w } } end",
	"p/lib/weight.txt": "7",
}

// newSavingTestbed starts a Set with a saved state.
func newSavingTestbed(t *testing.T, files map[string]string, paths ...string) *testbed {
	t.Helper()
	d := prepareTestbed(t, files, paths...)
	d.state = filepath.Join(t.TempDir(), "state")
	must(t, d.start())
	return d
}

// reboot ends the daemon and starts it again, with an empty IPVS table.
func (d *testbed) reboot() {
	d.t.Helper()
	d.end()
	d.kernel = ipvs.NewMemory()
	must(d.t, d.start())
}

func TestStartJudgesEachFileAlone(t *testing.T) {
	d := prepareTestbed(t, threeSites, "p")
	d.write("p/b.lua", "virtual_server '10.0.0.2:80' {")
	must(t, d.start())
	d.holds("1=1 3=1")
	d.problem("b.lua:1: ")
	if text := d.logged.String(); !strings.Contains(text, `msg="policy not applied; it has no good version"`) {
		t.Error("the mistake is not logged")
	}
	d.write("p/b.lua", service(2, 5))
	d.holds("1=1 2=5 3=1")
	d.problem("")
}

func TestStartFailsIfNothingCanBeActivated(t *testing.T) {
	d := prepareTestbed(t, map[string]string{"p/b.lua": "x =", "p/c.lua": "virtual_server 'here' {}"}, "p", "none.lua")
	err := d.start()
	for _, want := range []string{"b.lua:1", "c.lua:1", "none.lua: no such file"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
	d.holds("")
}

func TestStartUsesTheLastGoodVersion(t *testing.T) {
	for _, tt := range []struct {
		name, problem string
		change        func(d *testbed)
	}{
		{"half a file", "b.lua:1: ", func(d *testbed) { d.write("p/b.lua", "require 'lib.farm'(") }},
		{"an empty file", "the file is empty", func(d *testbed) { d.write("p/b.lua", "") }},
		{"a mistake in a required file", "farm.lua:1: ", func(d *testbed) { d.write("p/lib/farm.lua", "return {") }},
		{"a required file and a list are missing", "b.lua:1: ", func(d *testbed) { d.remove("p/lib/farm.lua"); d.remove("p/lib/weight.txt") }},
		{"a virtual server of another file", "already declared by policy", func(d *testbed) { d.write("p/b.lua", service(1, 9)) }},
	} {
		t.Run(tt.name, func(t *testing.T) {
			d := newSavingTestbed(t, threeSites, "p")
			d.holds("1=1 2=7 3=1")
			since := d.since("p/b.lua")
			d.end()
			tt.change(d)
			d.write("p/a.lua", service(1, 2))
			for range 2 { // the second start uses what the first one saved
				d.reboot()
				d.holds("1=2 2=7 3=1")
				d.problem(tt.problem)
				if now := d.since("p/b.lua"); !now.Equal(since) {
					t.Errorf("the old version has the time %v, want %v", now, since)
				}
			}
			err := d.set.Reload(t.Context())
			want := "b.lua: still running the last good version, loaded " + since.Format(time.DateTime)
			if err == nil || !strings.Contains(err.Error(), tt.problem) || !strings.Contains(err.Error(), want) {
				t.Errorf("Reload: got %v, want %q and %q", err, tt.problem, want)
			}
			d.problem(want)
			if text := d.logged.String(); !strings.Contains(text, `msg="policy not applied; keeping its last good version" policy=`) {
				t.Error("the mistake is not logged")
			}
			d.write("p/b.lua", service(2, 8))
			d.problem("")
			d.holds("1=2 2=8 3=1")
		})
	}
}

// since returns when the active version of a file became active first.
func (d *testbed) since(name string) (at time.Time) {
	d.t.Helper()
	d.inRun(func(context.Context) error {
		at = d.set.active[filepath.Join(d.dir, name)].src.since
		return nil
	})
	return at
}

func TestDeletedFilesAreNotRestored(t *testing.T) {
	d := newSavingTestbed(t, threeSites, "p")
	d.end()
	d.remove("p/a.lua")
	d.write("p/c.lua", "x =")
	d.reboot()
	d.holds("2=7 3=1")
	d.write("p/a.lua", "x =")
	d.problemsAre("a.lua:1", "c.lua:1")
	d.reboot()
	d.holds("2=7 3=1")
}

func TestStartDoesNotWaitForAnEndlessLoop(t *testing.T) {
	servertest.Slow(t)
	d := newSavingTestbed(t, threeSites, "p")
	d.end()
	d.write("p/a.lua", "while true do end")
	d.write("p/d.lua", "while true do pcall(data.load, 'none.txt') end")
	d.impatient = true
	d.reboot()
	if got := d.table(); got != "1=1 2=7 3=1" {
		t.Errorf("after the start the kernel holds %s", got)
	}
	d.problemsAre("a.lua: still loading", "d.lua: still loading")
	d.write("p/c.lua", service(3, 5))
	d.holds("1=1 2=7 3=5")
	d.problemsAre("a.lua: still loading", "d.lua: still loading")
	d.write("p/d.lua", service(4, 1))
	d.holds("1=1 2=7 3=5 4=1")
}

// This takes the five seconds of CPU time that a file may use to load. TestALoadThatNeverEndsIsAMistake is the quick
// test of a load that never ends.
func TestExtendedAnEndlessLoopAtTheStartBecomesAProblem(t *testing.T) {
	servertest.Extended(t)
	d := newSavingTestbed(t, threeSites, "p")
	d.end()
	d.write("p/a.lua", "while true do end")
	d.impatient = true

	d.reboot()

	d.problem("endless loop") // over its budget, or on a busy machine over loadTimeout
}

// A start waits for them only if no other file can become active.
func TestReloadWaitsForSlowFiles(t *testing.T) {
	servertest.Slow(t)
	const slow = "local e = os.time() + 2 while os.time() < e do end\n"
	d := prepareTestbed(t, map[string]string{"web.lua": slow + service(1, 1)}, "web.lua")
	d.impatient = true
	must(t, d.start())
	d.holds("1=1")
	d.end()
	d.write("web.lua", slow+service(1, 2))
	must(t, d.start())
	d.write("web.lua", slow+"x()")
	if err := d.set.Reload(t.Context()); err == nil || !strings.Contains(err.Error(), "web.lua:2") {
		t.Errorf("Reload: got %v, want the mistake", err)
	}
}

// A virtual server may have moved to the file with the mistake. Its old owner keeps it then, as at
// a reload.
func TestStartKeepsVirtualServersThatMayHaveMoved(t *testing.T) {
	d := newSavingTestbed(t, map[string]string{"p/a.lua": service(1, 1) + service(2, 1), "p/b.lua": service(3, 1)}, "p")
	d.end()
	d.write("p/a.lua", service(1, 9))
	d.write("p/b.lua", service(3, 9)+service(2, 9)+"}")
	d.reboot()
	d.holds("1=1 2=1 3=1")
	d.problemsAre("a.lua: no longer declares virtual server tcp 10.0.0.2:80, which may have moved", "b.lua:3")
	d.write("p/b.lua", service(3, 9)+service(2, 9))
	d.holds("1=9 2=9 3=9")
	d.problem("")
}

// The state of 45d910f has no saved versions. The services stay in the kernel until the mistake is
// fixed.
func TestServicesOfAFileWithoutAGoodVersionStayInTheKernel(t *testing.T) {
	d := newSavingTestbed(t, threeSites, "p")
	d.holds("1=1 2=7 3=1")
	d.end()
	store, err := state.Open(d.state, slog.New(slog.DiscardHandler))
	must(t, err)
	store.RecallVersions()
	must(t, store.KeepVersion(filepath.Join(d.dir, "p/b.lua"), nil))
	ctx, stop := context.WithCancel(t.Context())
	stop()
	store.Run(ctx) // writes it
	d.write("p/b.lua", "x =")
	must(t, d.start())
	d.problem("b.lua:1")
	d.write("p/a.lua", service(1, 2))
	d.holds("1=2 2=7 3=1")
	d.write("p/b.lua", service(2, 8))
	d.holds("1=2 2=8 3=1")
}

// A policy whose files are too large to be saved leaves no older version behind.
func TestPoliciesThatAreTooLargeAreNotSaved(t *testing.T) {
	const load = "for i = 1, #data.load('lib/n.txt') do data.load('lib/' .. i .. '.txt') end\n"
	files := map[string]string{"p/a.lua": service(1, 1), "p/b.lua": load + service(2, 1), "p/lib/n.txt": "one"}
	for i := range 5 {
		files[fmt.Sprintf("p/lib/%d.txt", i+1)] = "#" + strings.Repeat("x", 4<<20-1)
	}
	d := newSavingTestbed(t, files, "p")
	d.holds("1=1 2=1")
	d.write("p/lib/n.txt", "one\ntwo\nthree\nfour\nfive")
	d.wait("the log says so", func() (string, bool) {
		return "", strings.Contains(d.logged.String(), `level=WARN msg="policy is too large to be saved`)
	})
	expectProblems(t, d.openAt(time.Now()), model.ProblemPolicyUnsaved)
	d.end()
	d.write("p/b.lua", "x =")
	d.reboot()
	d.problem("b.lua:1: ")
	d.holds("1=1")
}
