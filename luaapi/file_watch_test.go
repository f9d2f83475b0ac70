package luaapi

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"luavs/checks/servertest"
	"luavs/engine/logtest"
	"luavs/luaapi/scripttest"
)

// A flag is a file that a policy watches, with the output of the policy.
type flag struct {
	t    *testing.T
	path string
	said logtest.Text
}

func newFlag(t *testing.T) *flag { return &flag{t: t, path: filepath.Join(t.TempDir(), "flag")} }

func (f *flag) options() Options {
	return Options{Allow: scripttest.Everything, Print: func(line string) { fmt.Fprintln(&f.said, line) }}
}

// put writes a file as editors do.
func (f *flag) put(text string) {
	f.t.Helper()
	if err := errors.Join(os.WriteFile(f.path+".new", []byte(text), 0o600), os.Rename(f.path+".new", f.path)); err != nil {
		f.t.Fatal(err)
	}
}

// expect waits until the policy has printed a line.
func (f *flag) expect(line string) {
	f.t.Helper()
	servertest.Await(f.t, func() error {
		said := f.said.String()
		return servertest.Want(strings.Contains(said, line+"\n"), "%q is not printed:\n%s", line, said)
	})
}

// The interval is an hour, so the policy learns of the changes without polling.
func TestAFileIsWatched(t *testing.T) {
	f := newFlag(t)
	activate(t, `
local w
w = file.watch("`+f.path+`", function(path)
  local text = file.exists(path) and file.read(path) or "gone"
  print("first " .. text)
  if text == "last" then w:cancel() end
end, { every = "1h" })
on("start", function()
  file.watch("`+f.path+`", function(path) print("second " .. (file.read(path) or "gone")) end, { every = "1h" })
end)`, f.options())
	n := 0
	servertest.Await(t, func() error {
		n++
		f.put(strconv.Itoa(n))
		said := f.said.String()
		return servertest.Want(strings.Contains(said, "first") && strings.Contains(said, "second"), "not both have seen a change:\n%s", said)
	})
	f.put("a")
	f.expect("first a")
	f.expect("second a")
	if err := os.Remove(f.path); err != nil {
		t.Fatal(err)
	}
	f.expect("first gone")
	f.put("last")
	f.expect("first last")
	f.put("more")
	f.expect("second more")
	if strings.Contains(f.said.String(), "first more") {
		t.Errorf("a job that is cancelled runs:\n%s", f.said.String())
	}
}

// Without reports of changes, the file is checked at an interval.
func TestAWatchedFileIsPolled(t *testing.T) {
	f := newFlag(t)
	p := load(t, "policy.lua", `file.watch("`+f.path+`", function() print("changed") end, { every = "2s" })`, f.options())
	jobs := p.Config().Jobs
	if len(jobs) != 1 || len(jobs[0].Files) != 1 || jobs[0].Files[0] != f.path {
		t.Fatalf("jobs %+v", jobs)
	}
	now := time.Now()
	if next := jobs[0].Schedule.Next(now); !next.After(now) || next.After(now.Add(2*time.Second)) {
		t.Errorf("looked at after %v", next.Sub(now))
	}
	look := func(want string) {
		t.Helper()
		jobs[0].Run(t.Context())
		if got := f.said.Take(); got != want {
			t.Errorf("printed %q, want %q", got, want)
		}
	}
	look("")
	f.put("a")
	look("changed\n")
	look("")
	f.put("b")
	look("changed\n")
	if err := os.Remove(f.path); err != nil {
		t.Fatal(err)
	}
	look("changed\n")
	look("")
}

func TestFileWatchNeedsAFunction(t *testing.T) {
	_, err := Load(t.Context(), "policy.lua", []byte(`file.watch("`+newFlag(t).path+`")`), newFlag(t).options())
	if want := "file.watch: argument 2: want a function, got nil"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("error %v, want %s", err, want)
	}
}
