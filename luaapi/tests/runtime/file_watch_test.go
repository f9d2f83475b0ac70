package runtime_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"luavs/engine/model/problem"
	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/policytest"
	"luavs/internal/testkit/servertest"
	"luavs/luaapi/policy"
)

// file.watch starts a job that calls a function whenever a file is created, changed or removed.

// A watchedFile is a file for a policy to watch, together with what that policy prints. The file does not exist at
// first.
type watchedFile struct {
	t       *testing.T
	path    string
	printed servertest.LogText
}

func newWatchedFile(t *testing.T) *watchedFile {
	return &watchedFile{t: t, path: filepath.Join(t.TempDir(), "flag")}
}

// policyOptions returns options that allow a policy to read the file, and that record what it prints.
func (f *watchedFile) policyOptions() policy.Options {
	return policy.Options{
		Allow: luatest.Everything,
		Print: func(line string) { fmt.Fprintln(&f.printed, line) },
	}
}

// replace writes a new file and renames it, as editors do, so that the policy never reads half of the content.
func (f *watchedFile) replace(content string) {
	f.t.Helper()
	temporary := f.path + ".new"
	if err := os.WriteFile(temporary, []byte(content), 0o600); err != nil {
		f.t.Fatal(err)
	}
	if err := os.Rename(temporary, f.path); err != nil {
		f.t.Fatal(err)
	}
}

func (f *watchedFile) remove() {
	f.t.Helper()
	if err := os.Remove(f.path); err != nil {
		f.t.Fatal(err)
	}
}

// awaitLine waits until the policy has printed a line.
func (f *watchedFile) awaitLine(line string) {
	f.t.Helper()
	servertest.Await(f.t, func() error {
		printed := f.printed.String()
		return servertest.Want(strings.Contains(printed, line+"\n"), "the policy printed %q, want %q", printed, line)
	})
}

// The polling interval is an hour, so the policy can learn of these changes only from the kernel's notifications.
func TestAWatchedFileIsNoticedWithoutPolling(t *testing.T) {
	// The first watcher starts while the policy loads, and cancels itself. The second starts from a handler.
	const policyFormat = `
		local path = %q
		local first
		first = file.watch(path, function(changed)
			local content = file.exists(changed) and file.read(changed) or "gone"
			print("first " .. content)
			if content == "cancel" then first:cancel() end
		end, { every = "1h" })

		on("start", function()
			file.watch(path, function(changed) print("second " .. (file.read(changed) or "gone")) end, { every = "1h" })
		end)`
	file := newWatchedFile(t)
	activate(t, fmt.Sprintf(policyFormat, file.path), file.policyOptions())

	// The watchers start in the background, so the file keeps changing until both have reacted.
	version := 0
	servertest.Await(t, func() error {
		version++
		file.replace(strconv.Itoa(version))
		printed := file.printed.String()
		bothReacted := strings.Contains(printed, "first") && strings.Contains(printed, "second")
		return servertest.Want(bothReacted, "the policy printed %q, want lines from both watchers", printed)
	})

	file.replace("a")
	file.awaitLine("first a")
	file.awaitLine("second a")

	file.remove()
	file.awaitLine("first gone")

	file.replace("cancel")
	file.awaitLine("first cancel")
	file.replace("more")
	file.awaitLine("second more")
	if printed := file.printed.String(); strings.Contains(printed, "first more") {
		t.Errorf("the policy printed %q, want nothing more from the cancelled watcher", printed)
	}
}

// The job also runs at an interval, for file systems that send no notifications. This test runs the job itself.
func TestPollingAWatchedFileReportsEachChangeOnce(t *testing.T) {
	file := newWatchedFile(t)
	src := fmt.Sprintf(`file.watch(%q, function() print("changed") end, { every = "2s" })`, file.path)
	jobs := policytest.Load(t, "policy.lua", src, file.policyOptions()).Config().Jobs
	if len(jobs) != 1 {
		t.Fatalf("got the jobs %+v, want one", jobs)
	}
	job := jobs[0]
	if want := []string{file.path}; !slices.Equal(job.Files, want) {
		t.Fatalf("the job watches %q, want %q", job.Files, want)
	}
	now := time.Now()
	if delay := job.Schedule.Next(now).Sub(now); delay <= 0 || delay > 2*time.Second {
		t.Errorf("the next poll is in %v, want it within the next 2s", delay)
	}

	expectPollPrints := func(want string) {
		t.Helper()
		job.Run(t.Context())
		got := file.printed.Take()
		if got != want {
			t.Errorf("the poll printed %q, want %q", got, want)
		}
	}
	expectPollPrints("")

	file.replace("a")
	expectPollPrints("changed\n")
	expectPollPrints("")

	file.replace("b")
	expectPollPrints("changed\n")

	file.remove()
	expectPollPrints("changed\n")
	expectPollPrints("")
}

func TestFileWatchNeedsAFunction(t *testing.T) {
	file := newWatchedFile(t)
	src := fmt.Sprintf(`file.watch(%q)`, file.path)

	policytest.ExpectLoadError(t, src, file.policyOptions(), "file.watch: argument 2: want a function, got nil")
}

func TestAWatchThatCannotExamineItsFileIsAProblemUntilItCan(t *testing.T) {
	file := newWatchedFile(t)
	if err := os.Symlink(filepath.Base(file.path), file.path); err != nil {
		t.Fatal(err)
	}
	l := policytest.StartInRealTime(t, fmt.Sprintf(`file.watch(%q, function() end)`, file.path))

	servertest.Await(t, func() error {
		got := l.ProblemsNamed(problem.FunctionFailed)
		return servertest.Want(strings.Contains(got, "symbolic links"), "got the problems %q, want the loop of links", got)
	})

	file.remove()
	servertest.Await(t, func() error {
		got := l.ProblemsNamed(problem.FunctionFailed)
		return servertest.Want(got == "", "got the problems %q for a missing file, want none", got)
	})
}
