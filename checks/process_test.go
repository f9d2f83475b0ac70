package checks

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"luavs/checks/check"
	"luavs/internal/testkit/servertest"
)

// startNamed starts a shell with a name, which waits for its input.
func startNamed(t *testing.T, name string) *exec.Cmd {
	path := filepath.Join(t.TempDir(), name)
	if err := os.Symlink("/bin/sh", path); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(path, "-c", "echo; read line")
	cmd.StdinPipe()
	out, _ := cmd.StdoutPipe()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		cmd.Process.Kill()
		cmd.Wait()
	})
	out.Read(make([]byte, 1))
	return cmd
}

func TestProcess(t *testing.T) {
	short := fmt.Sprintf("a) Z %d", os.Getpid())
	long := fmt.Sprintf("%d-has-a-long-name", os.Getpid())
	first := startNamed(t, short)
	startNamed(t, short)
	startNamed(t, long)
	run := func(c Process) check.Result { return c.Check(t.Context(), check.Target{}) }
	for _, tt := range []struct {
		c    Process
		want check.Outcome
	}{
		{Process{Name: short, Min: 2, Max: 2}, Pass},
		{Process{Name: short, Min: 3, Max: NoMax}, Fail},
		{Process{Name: short, Max: 1}, Fail},
		{Process{Name: short[:4]}, Pass},
		{Process{Name: long, Min: 1, Max: 1}, Pass},
		{Process{Name: long + "r"}, Pass},
		{Process{Match: regexp.MustCompile("/" + long + " -c echo; read line$"), Min: 1, Max: 1}, Pass},
	} {
		got := run(tt.c)
		if got.Outcome != tt.want {
			t.Errorf("%v: got %+v, want %v", tt.c, got, tt.want)
		}
	}
	first.Process.Kill() // it stays a zombie until the test waits for it
	servertest.Await(t, func() error {
		got := run(Process{Name: short, Min: 2, Max: NoMax})
		return servertest.Want(got.Reason == "1 process named "+short+", want at least 2", "with a zombie: %+v", got)
	})
}

func FuzzParseStat(f *testing.F) {
	f.Add("a) Z (b")
	f.Fuzz(func(t *testing.T, name string) {
		parseStat(name)
		if got, alive := parseStat("1 (" + name + ") S 0 1"); got != name || !alive {
			t.Errorf("got %q (alive: %v), want the living process %q", got, alive, name)
		}
	})
}
