package daemon

import (
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"testing"
)

// claimVariable makes the test binary call holdClaim for the range that it names, instead of running tests.
const claimVariable = "LUAVS_TEST_CLAIM"

func TestMain(m *testing.M) {
	if marks := os.Getenv(claimVariable); marks != "" {
		holdClaim(marks)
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

// holdClaim binds the socket by which a daemon claims a range of firewall marks, which needs no privileges. It exits
// the process when its standard input is closed.
func holdClaim(marks string) {
	l, err := net.Listen("unix", claimPrefix+marks)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	fmt.Println("claimed")
	io.Copy(io.Discard, os.Stdin)
	l.Close()
	os.Exit(0)
}
