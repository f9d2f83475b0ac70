package program

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"luavs/internal/testkit/checktest"
)

// TestProgramsGetNoOpenFilesOfTheDaemon has a descriptor as a daemon inherits it at its start.
func TestProgramsGetNoOpenFilesOfTheDaemon(t *testing.T) {
	path := filepath.Join(t.TempDir(), "secret")
	checktest.Write(t, path, []byte("secret"))
	fd, err := unix.Open(path, unix.O_RDONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(fd)
	out, err := runCommand(t, Command{Args: []string{"readlink", "/proc/self/fd/" + strconv.Itoa(fd)}}, checktest.Long)
	if err != nil || string(out.Stdout) != "" || out.ExitCode != 1 {
		t.Errorf("the program has %s open (%v)", out.Stdout, err)
	}
}

// TestProgramsGetNoTerminalOfTheDaemon runs programs in a session of their own: a terminal belongs to one
// session.
func TestProgramsGetNoTerminalOfTheDaemon(t *testing.T) {
	out, err := runCommand(t, Command{Args: []string{"cat", "/proc/self/stat"}}, checktest.Long)
	if err != nil {
		t.Fatal(err)
	}
	pid, _, _ := strings.Cut(string(out.Stdout), " ")
	_, rest, _ := strings.Cut(string(out.Stdout), ") ")
	fields := strings.Fields(rest) // from the state on, see proc(5)
	if session, terminal := fields[3], fields[4]; session != pid || terminal != "0" {
		t.Errorf("process %s is in session %s with terminal %s", pid, session, terminal)
	}
	self, err := unix.Getsid(os.Getpid())
	if err != nil || strconv.Itoa(self) == pid {
		t.Errorf("session %d, %v", self, err)
	}
}
