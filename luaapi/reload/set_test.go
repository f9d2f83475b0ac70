package reload

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"luavs/checks/servertest"
	"luavs/engine"
	"luavs/ipvs"
	"luavs/luaapi"
)

// service returns a policy for 10.0.0.n:80 with one server of this weight.
func service(n, weight int) string {
	return fmt.Sprintf("virtual_server '10.0.0.%d:80' { real_server '192.168.0.1:80' { weight = %d } }\n", n, weight)
}

func TestChangedFilesAreReloadedWithoutPolling(t *testing.T) {
	d := prepareTestbed(t, map[string]string{"web.lua": service(1, 1)}, "web.lua")
	d.neverPolls = true
	must(t, d.start())
	d.holds("1=1")
	d.write("web.lua", service(1, 5))
	d.holds("1=5")

	// Written in place, as a simple copy does.
	if err := os.WriteFile(filepath.Join(d.dir, "web.lua"), []byte(service(2, 7)), 0o644); err != nil {
		t.Fatal(err)
	}
	d.holds("2=7")
}

func TestFilesBesideThePolicyAreReloadedWithIt(t *testing.T) {
	d := newTestbed(t, map[string]string{
		"web.lua":  "for _, s in ipairs(data.load 'web.csv') do virtual_server(s.vip .. ':80') { real_server '192.168.0.1:80' { weight = s.weight } } end",
		"web.csv":  "vip,weight\n10.0.0.1,1\n",
		"rest.csv": "x\n",
	}, "web.lua")
	d.holds("1=1")
	d.write("web.csv", "vip,weight\n10.0.0.1,5\n10.0.0.2,1\n")
	d.holds("1=5 2=1")
	d.write("web.csv", "vip,weight\n10.0.0.1\n")
	d.problem("wrong number of fields")
	d.holds("1=5 2=1")
	d.remove("web.csv")
	d.problem("no such file")
	d.holds("1=5 2=1")
	d.write("web.csv", "vip,weight\n10.0.0.1,7\n")
	d.problem("")
	d.holds("1=7")
}

func TestAFileWithAMistakeKeepsItsActiveVersion(t *testing.T) {
	d := newTestbed(t, map[string]string{"web.lua": service(1, 1)}, "web.lua")
	for _, tt := range []struct{ name, text, problem string }{
		{"a missing brace", strings.TrimSuffix(service(1, 2), "}\n"), "web.lua:1"},
		{"an unknown field", "virtual_server '10.0.0.1:80' { wight = 1 }", "web.lua:1"},
		{"an error while it loads", "error('no')", "web.lua:1"},
		{"an empty file", "\n  \n", "the file is empty"},
	} {
		d.write("web.lua", tt.text)
		d.problem(tt.problem)
		d.holds("1=1")
	}
	d.remove("web.lua")
	d.problem("no such file")
	d.holds("1=1")
	d.write("web.lua", service(1, 3))
	d.problem("")
	d.holds("1=3")
}

func TestADirectoryIsReloadedWithItsFiles(t *testing.T) {
	d := newTestbed(t, map[string]string{"p/a.lua": service(1, 1), "p/b.lua": service(2, 1)}, "p")
	d.holds("1=1 2=1")
	d.write("p/c.lua", service(3, 1))
	d.holds("1=1 2=1 3=1")
	d.remove("p/a.lua")
	d.holds("2=1 3=1")
	d.write("p/notes.txt", "not a policy")
	d.write("p/.hidden.lua", "not a policy either")

	// A second file may declare the service only once the first one is removed.
	d.write("p/d.lua", service(2, 9))
	d.problem("is already declared by policy")
	d.holds("2=1 3=1")
	d.remove("p/b.lua")
	d.holds("2=9 3=1")
	d.problem("")
}

func TestAnEmptyOrMissingDirectoryKeepsItsServices(t *testing.T) {
	d := newTestbed(t, map[string]string{"p/a.lua": service(1, 1)}, "p")
	d.remove("p/a.lua")
	d.problem("no *.lua files")
	d.holds("1=1")
	if err := os.Remove(filepath.Join(d.dir, "p")); err != nil {
		t.Fatal(err)
	}
	if err := d.set.Reload(t.Context()); err == nil {
		t.Error("Reload of a missing directory returned no error")
	}
	d.holds("1=1")
}

// Configuration management and Kubernetes replace a symbolic link to apply a new version.
func TestAReplacedSymbolicLinkIsAChange(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{"v1": service(1, 1), "v2": service(1, 2)} {
		if err := os.MkdirAll(filepath.Join(dir, name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name, "web.lua"), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	link := func(to string) {
		tmp := filepath.Join(dir, "next")
		if err := os.Symlink(to, tmp); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(tmp, filepath.Join(dir, "now")); err != nil {
			t.Fatal(err)
		}
	}
	link("v1")
	d := newTestbed(t, nil, mustRel(t, filepath.Join(dir, "now", "web.lua")))
	d.holds("1=1")
	link("v2")
	d.holds("1=2")
}

// mustRel returns path relative to the directory of any testbed.
func mustRel(t *testing.T, path string) string {
	t.Helper()
	return filepath.Join("..", "..", "..", "..", "..", "..", "..", path)
}

func TestReloadLoadsUnchangedFilesToo(t *testing.T) {
	d := newTestbed(t, map[string]string{"web.lua": service(1, 1)}, "web.lua")
	file := filepath.Join(d.dir, "web.lua")
	active := func() (p *Policy) {
		d.inRun(func(context.Context) error { p = d.set.active[file]; return nil })
		return p
	}
	old := active()
	if err := d.set.Reload(t.Context()); err != nil {
		t.Fatal(err)
	}
	if now := active(); now == old || now == nil {
		t.Error("the policy was not loaded again")
	}
}

func TestAMissingFileDoesNotBlockTheOthers(t *testing.T) {
	d := newTestbed(t, map[string]string{"a.lua": service(1, 1), "b.lua": service(2, 1)}, "a.lua", "b.lua")
	d.remove("a.lua")
	d.write("b.lua", service(2, 8))
	d.holds("1=1 2=8")
	d.problem("a.lua: no such file")
}

// A file that is still loading is not a problem, even if the load is canceled.
func TestProblemsDoNotWaitForALoad(t *testing.T) {
	file := filepath.Join(t.TempDir(), "slow.lua")
	if err := os.WriteFile(file, []byte("print 'begun' while true do end"), 0o644); err != nil {
		t.Fatal(err)
	}
	var logged strings.Builder
	began := make(chan struct{}, 1)
	set := New([]string{file}, engine.New(ipvs.NewMemory(), slog.New(slog.DiscardHandler)), luaapi.Options{
		Log: slog.New(slog.NewTextHandler(&logged, nil)), Print: func(string) { began <- struct{}{} },
	})
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- set.Run(ctx) }()
	<-began
	if got := set.Problems(); len(got) > 0 {
		t.Errorf("problems %q", got)
	}
	stop()
	if err := <-ended; !errors.Is(err, context.Canceled) {
		t.Errorf("Run: got %v", err)
	}
	if strings.Contains(logged.String(), "ERROR") {
		t.Errorf("logged:\n%s", logged.String())
	}
}

// Only a daemon that runs as root rejects it: another one can do no more than its user.
func TestAFileThatOthersCanWriteIsRejected(t *testing.T) {
	d := newTestbed(t, map[string]string{"web.lua": service(1, 1), "api.lua": service(2, 1)}, ".")
	if err := os.Chmod(filepath.Join(d.dir, "web.lua"), 0o666); err != nil {
		t.Fatal(err)
	}
	err := d.set.Reload(t.Context())
	if os.Geteuid() != 0 {
		if err != nil {
			t.Error(err)
		}
		return
	}
	if err == nil || !strings.Contains(err.Error(), "web.lua can be written by others (-rw-rw-rw-), which lets them control LuaVS; run chmod go-w ") {
		t.Errorf("got %v", err)
	}
	d.holds("1=1 2=1")
	d.problem("can be written by others")
	d.reboot()
	d.holds("2=1")
	d.problem("can be written by others")
}

// A policy that another user could have deleted stays active.
func TestADeletionByOthersIsRejected(t *testing.T) {
	d := newTestbed(t, map[string]string{"web.lua": service(1, 1), "api.lua": service(2, 1)}, ".")
	must(t, os.Chmod(d.dir, 0o777))
	d.remove("web.lua")
	if os.Geteuid() != 0 {
		d.holds("2=1")
		return
	}
	d.problemsAre("api.lua: "+d.dir+" can be written by others", "web.lua: the file is missing, but "+d.dir+" can be written by others")
	d.holds("1=1 2=1")
	must(t, os.Chmod(d.dir, 0o755))
	d.holds("2=1")
	d.problem("")
}

// A required file that others can write must not run: what it does while it loads is done, whatever
// is found later. The policy does what it prints.
func TestARequiredFileIsJudgedBeforeItRuns(t *testing.T) {
	var printed []string
	d := newPrintingTestbed(t, func(line string) { printed = append(printed, line) }, map[string]string{
		"web.lua": service(1, 1), "farm.lua": "print 'farm runs' return 2", "list.txt": "3",
	}, "web.lua")
	for _, name := range []string{"farm.lua", "list.txt"} {
		must(t, os.Chmod(filepath.Join(d.dir, name), 0o666))
	}
	d.write("web.lua", "print(require 'farm') "+service(1, 2))
	if os.Geteuid() != 0 {
		d.holds("1=2")
		return
	}
	d.problem("farm.lua can be written by others")
	d.write("web.lua", "print(data.load('list.txt')[1]) "+service(1, 2))
	d.problem("list.txt can be written by others")
	d.holds("1=1")
	d.inRun(func(context.Context) error {
		if len(printed) > 0 {
			t.Errorf("printed %q", printed)
		}
		return nil
	})
	must(t, os.Chmod(filepath.Join(d.dir, "list.txt"), 0o644))
	d.problem("")
	d.holds("1=2")
}

func TestRequiredFilesAreReloadedToo(t *testing.T) {
	const farm = "return function(n, w) virtual_server('10.0.0.' .. n .. ':80') { real_server '192.168.0.1:80' { weight = w } } end"
	d := newTestbed(t, map[string]string{
		"web.lua": "require 'lib.farm'(1, require 'weight')", "lib/farm.lua": farm, "weight.lua": "return 3",
	}, "web.lua")
	d.holds("1=3")
	d.write("weight.lua", "return 4")
	d.holds("1=4")
	d.write("lib/farm.lua", strings.Replace(farm, "weight = w", "weight = w * 2", 1))
	d.holds("1=8")

	d.write("lib/farm.lua", farm+" end")
	d.problem("lib/farm.lua:1")
	d.holds("1=8")
	d.remove("lib/farm.lua")
	d.problem("no such file")
	d.holds("1=8")
	d.write("lib/farm.lua", farm)
	d.problem("")
	d.holds("1=4")
}

// Nothing refers to a replaced policy, whatever its code was doing.
func TestReplacedPoliciesAreGarbageCollected(t *testing.T) {
	const busy = `
local kept = {}
every("10ms", function() kept[#kept + 1] = { #kept } sleep("1h") end)
on("start", function() spawn(function() sleep("1h") end) pcall(sleep, "1h") end)
on("reload", function() after("1h", function() end) sleep("1h") end)
`
	d := newTestbed(t, map[string]string{"web.lua": service(1, 1) + busy}, "web.lua")
	const times = 10
	collected := make(chan bool, times)
	for i := range times {
		d.inRun(func(context.Context) error {
			for _, p := range d.set.active {
				runtime.AddCleanup(p.Policy, func(bool) { collected <- true }, true)
			}
			return nil
		})
		d.write("web.lua", service(1, 1)+busy+fmt.Sprint("-- version ", i))
		if err := d.set.Reload(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	for n := 0; n < times; {
		runtime.GC()
		select {
		case <-collected:
			n++
		case <-time.After(servertest.Patience):
			t.Fatalf("%d of %d policies were garbage collected", n, times)
		}
	}
}
