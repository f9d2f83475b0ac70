package cli_test

import (
	"regexp"

	"github.com/rogpeppe/go-internal/testscript"

	"luavs/internal/testkit/servertest"
)

// untilStatus waits until the status of the daemon on $WORK/d.sock matches a
// pattern, or does not.
func untilStatus(ts *testscript.TestScript, pattern string, match bool) {
	want := regexp.MustCompile(pattern)
	ts.Check(servertest.Poll(servertest.Patience, nil, func() error {
		err := ts.Exec("luavs", "status", "--listen", ts.MkAbs("d.sock"))
		text := ts.ReadFile("stdout")
		return servertest.Want(err == nil && want.MatchString(text) == match, "the status (error: %v) is:\n%s", err, text)
	}))
}
