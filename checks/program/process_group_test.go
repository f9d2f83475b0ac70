package program

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
)

// untilFileExists returns a context that ends when the file exists, at the latest after
// [checktest.Long].
func untilFileExists(t *testing.T, path string) context.Context {
	ctx, expire := checktest.Deadline(t)
	var wg sync.WaitGroup
	wg.Go(func() {
		defer expire()
		servertest.Poll(servertest.Patience, ctx.Done(), func() error {
			_, err := os.Stat(path)
			return err
		})
	})
	t.Cleanup(wg.Wait)
	return ctx
}

// TestStoppedProgramLeavesNoProcess has scripts that write the IDs of their processes
// to the file $1, and create $1.ready when they are to be stopped. When Run has
// returned, none of the processes may exist, and none may be a zombie of ours.
func TestStoppedProgramLeavesNoProcess(t *testing.T) {
	const begin, ready = `echo $$ >>"$1"; echo hello; `, `: >"$1.ready"; `
	const child = `sleep 1000 & echo $! >>"$1"; `
	tests := []struct {
		name   string
		text   string
		signal syscall.Signal // which ended the program
	}{
		{"hangs", begin + ready + `exec sleep 1000`, syscall.SIGTERM},
		{"hangs in a child", begin + child + ready + `wait`, syscall.SIGTERM},
		{"hangs without output", begin + `exec >/dev/null 2>&1; ` + child + ready + `wait`, syscall.SIGTERM},
		{"ignores TERM", begin + `trap "" TERM; ` + ready + `while :; do sleep 1000; done`, syscall.SIGKILL},
		{"ends at TERM, its child does not", begin + `(trap "" TERM; ` + ready + `exec sleep 1000) & echo $! >>"$1"; wait`, syscall.SIGTERM},
		{"ends by itself at TERM", begin + `trap "exit 0" TERM; ` + child + ready + `wait`, 0},
		{"is stopped", begin + `(until grep -q "^State:.T" /proc/$$/status; do :; done; ` + ready + `) & kill -STOP $$`, syscall.SIGKILL},
		{"writes without end", begin + ready + `exec yes`, syscall.SIGTERM},
		{"forks without end", begin + `while :; do ` + child + ready + `/bin/true; done`, syscall.SIGTERM},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			c := script(t, tt.text)
			pids := filepath.Join(t.TempDir(), "pids")
			c.Args = append(c.Args, pids)
			checktest.LeavesNothing(t, func() {
				out, err := c.Run(untilFileExists(t, pids+".ready"))
				if !errors.Is(err, ErrStopped) || !errors.Is(err, context.DeadlineExceeded) {
					t.Errorf("got %v", err)
				}
				if out.Signal != tt.signal || !strings.HasPrefix(string(out.Stdout), "hello\n") {
					t.Errorf("got signal %v and the output %.20q", out.Signal, out.Stdout)
				}
			})
			expectNoProcess(t, pids)
		})
	}
}

// TestEndedProgramLeavesNoProcess has programs that end and leave a process in their
// group.
func TestEndedProgramLeavesNoProcess(t *testing.T) {
	for _, outputs := range []string{"", ">/dev/null 2>&1 </dev/null"} {
		c := script(t, `echo $$ >>"$1"; sleep 1000 `+outputs+` & echo $! >>"$1"; echo hello`)
		pids := filepath.Join(t.TempDir(), "pids")
		c.Args = append(c.Args, pids)
		checktest.LeavesNothing(t, func() {
			out, err := runCommand(t, c, checktest.Long)
			if err != nil || string(out.Stdout) != "hello\n" {
				t.Errorf("got %q, %v", out.Stdout, err)
			}
		})
		expectNoProcess(t, pids)
	}
}

func TestTimeBetweenTermAndKill(t *testing.T) {
	c := script(t, `trap "" TERM; : >"$1"; while :; do sleep 1000; done`)
	path := filepath.Join(t.TempDir(), "ready")
	c.Args = append(c.Args, path)
	began := time.Now()
	if _, err := c.Run(untilFileExists(t, path)); !errors.Is(err, ErrStopped) {
		t.Errorf("got %v", err)
	}
	if took := time.Since(began); took < termGrace {
		t.Errorf("took %v, want %v or more", took, termGrace)
	}
}

// The outer shell exits at SIGTERM. Its child begins to clean up only when the shell has been reaped.
func TestChildrenOfAStoppedProgramMayCleanUpAfterItsResult(t *testing.T) {
	const cleanUp = `until [ -e "$1.returned" ]; do :; done; echo clean && : >"$1.clean"; exit`
	c := script(t, `(trap '`+cleanUp+`' TERM; : >"$1"; while :; do :; done) & wait`)
	path := filepath.Join(t.TempDir(), "ready")
	c.Args = append(c.Args, path)
	const longGrace = time.Hour // The child exits by itself, but a busy machine may delay it.

	_, err := c.run(untilFileExists(t, path), graces{term: longGrace})

	if !errors.Is(err, ErrStopped) {
		t.Errorf("got %v, want ErrStopped", err)
	}
	checktest.Write(t, path+".returned", nil)
	servertest.Await(t, func() error {
		_, err := os.Stat(path + ".clean")
		return err
	})
}

// A subreaper inherits orphans, as process 1 of a container does.
func TestOrphansInTheGroupLeaveNoZombies(t *testing.T) {
	if err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); err != nil {
		t.Fatal(err)
	}
	defer unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 0, 0, 0, 0)

	const ready = `: >"$1.ready"; `
	const outlivesItsParent = `(while kill -0 $$; do :; done) & echo $! >"$1"`
	stop := func(t *testing.T, c Command) { c.Run(untilFileExists(t, c.Args[len(c.Args)-1]+".ready")) }
	run := func(t *testing.T, c Command) { c.Run(t.Context()) }
	start := func(_ *testing.T, c Command) {
		if wait, err := c.Start(); err == nil {
			wait()
		}
	}
	tests := []struct {
		name, text string
		execute    func(*testing.T, Command)
	}{
		{"a child exits at SIGTERM", `sleep 1000 & echo $! >"$1"; ` + ready + `exec sleep 1000`, stop},
		{"a child ignores SIGTERM", `trap "" TERM; sleep 1000 & echo $! >"$1"; trap - TERM; ` + ready + `wait`, stop},
		{"a child is left behind", `sleep 1000 & echo $! >"$1"`, run},
		{"a child exits late", outlivesItsParent, run},
		{"a child of a detached program exits late", outlivesItsParent, start},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			c := script(t, tt.text)
			path := filepath.Join(t.TempDir(), "pid")
			c.Args = append(c.Args, path)
			tt.execute(t, c)
			pid, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			servertest.Await(t, func() error {
				stat, err := os.ReadFile("/proc/" + strings.TrimSpace(string(pid)) + "/stat")
				return servertest.Want(err != nil, "the child still exists: %.30s", stat)
			})
		})
	}
}

// expectNoProcess fails the test if a process in the file still exists. Init reaps
// orphans when it gets to it.
func expectNoProcess(t *testing.T, pids string) {
	t.Helper()
	text, err := os.ReadFile(pids)
	if err != nil {
		t.Fatal(err)
	}
	for i, field := range strings.Fields(string(text)) {
		pid, err := strconv.Atoi(field)
		if err != nil {
			t.Fatal(err)
		}
		if i == 0 && syscall.Kill(pid, 0) != syscall.ESRCH {
			t.Errorf("the program %d is still there, or a zombie", pid)
		}
		servertest.Await(t, func() error { return servertest.Want(!isRunning(pid), "process %d runs", pid) })
	}
}

// isRunning reports whether a process exists and is not a zombie.
func isRunning(pid int) bool {
	stat, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	if err != nil {
		return false
	}
	_, state, _ := strings.Cut(string(stat), ") ")
	return !strings.HasPrefix(state, "Z") && !strings.HasPrefix(state, "X")
}

// TestDetachedProcessMayHoldTheOutput has a process that leaves the group and keeps the
// output open. Run must neither kill it nor wait for it.
func TestDetachedProcessMayHoldTheOutput(t *testing.T) {
	c := script(t, `setsid sleep 1000 & echo $!; while [ "$(ps -o sid= -p $! | tr -d " ")" != $! ]; do :; done`)
	var out Output
	checktest.LeavesNothing(t, func() {
		var err error
		if out, err = runCommand(t, c, checktest.Long); err != nil {
			t.Error(err)
		}
	})
	pid, err := strconv.Atoi(strings.TrimSpace(string(out.Stdout)))
	if err != nil {
		t.Fatal(err)
	}
	if !isRunning(pid) {
		t.Error("a process of a session of its own was killed")
	}
	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
		t.Error(err)
	}
}

// TestADaemonMayDetachAfterItsParentHasEnded has a child that leaves the group only when the program is gone, as
// happens to a daemon that the scheduler runs late.
func TestADaemonMayDetachAfterItsParentHasEnded(t *testing.T) {
	c := script(t, `(while kill -0 $$; do :; done; exec setsid sleep 1000) >/dev/null 2>&1 & echo $!`)
	out, err := c.run(t.Context(), graces{detach: checktest.Long})
	if err != nil {
		t.Fatal(err)
	}
	pid, err := strconv.Atoi(strings.TrimSpace(string(out.Stdout)))
	if err != nil {
		t.Fatal(err)
	}
	defer syscall.Kill(pid, syscall.SIGKILL)
	if session, err := unix.Getsid(pid); session != pid {
		t.Errorf("the daemon %d has the session %d, %v", pid, session, err)
	}
}

// TestSignalToTheGroupOfAnEndedProgram checks that the group exists until the program
// is reaped.
func TestSignalToTheGroupOfAnEndedProgram(t *testing.T) {
	cmd := exec.Command("/bin/sh", "-c", "sleep 1000 & echo $!")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	line := make([]byte, 20)
	n, err := out.Read(line)
	if err != nil {
		t.Fatal(err)
	}
	child, err := strconv.Atoi(strings.TrimSpace(string(line[:n])))
	if err != nil {
		t.Fatal(err)
	}
	g := groupOf(cmd)
	g.awaitEnd()
	if !isRunning(child) {
		t.Fatal("the child has ended too early to tell")
	}
	g.signal(syscall.SIGKILL)
	servertest.Await(t, func() error { return servertest.Want(!isRunning(child), "the child %d runs", child) })
	if err := cmd.Wait(); err != nil {
		t.Error(err)
	}
}
