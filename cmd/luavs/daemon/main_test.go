package daemon

import (
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"testing"
)

// lockVariable makes the test binary call holdLock for the range that it names, instead of running tests.
const lockVariable = "LUAVS_TEST_LOCK"

func TestMain(m *testing.M) {
	if marks := os.Getenv(lockVariable); marks != "" {
		holdLock(marks)
	}
	m.Run()
}

// must ends the test if err is not nil.
func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// discardLog is for tests that do not read the log.
var discardLog = slog.New(slog.DiscardHandler)

// holdLock binds the socket by which a daemon locks a range of firewall marks, which needs no privileges. It exits
// the process when its standard input is closed.
func holdLock(marks string) {
	l, err := net.Listen("unix", lockPrefix+marks)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	fmt.Println("locked")
	io.Copy(io.Discard, os.Stdin)
	l.Close()
	os.Exit(0)
}
