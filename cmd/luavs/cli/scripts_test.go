package cli_test

import (
	"os"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/servertest"
)

func TestScripts(t *testing.T) {
	testscript.Run(t, testscript.Params{
		Dir: "testdata/scripts",
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"until-status":    func(ts *testscript.TestScript, _ bool, args []string) { untilStatus(ts, args[0], true) },
			"until-no-status": func(ts *testscript.TestScript, _ bool, args []string) { untilStatus(ts, args[0], false) },
			"until-exists":    func(ts *testscript.TestScript, _ bool, args []string) { untilExists(ts, args[0]) },
			"manual-shows":    func(ts *testscript.TestScript, _ bool, args []string) { manualShows(t, ts, args[0], args[1]) },
			"manual-runs":     func(ts *testscript.TestScript, _ bool, args []string) { manualRuns(t, ts, args[0], args[1]) },
		},
	})
}

// manualShows requires that the last command has printed a snippet of the manual.
func manualShows(t *testing.T, ts *testscript.TestScript, page, marker string) {
	want := doctest.Snippet(t, page, marker)
	if !strings.Contains(ts.ReadFile("stdout")+ts.ReadFile("stderr"), want) {
		ts.Fatalf("the output lacks what docs/%s shows:\n%s", page, want)
	}
}

// manualRuns runs a shell snippet of the manual against the daemon at d.sock, and requires that it succeeds.
func manualRuns(t *testing.T, ts *testscript.TestScript, page, marker string) {
	const useSocket = `luavs() { command luavs --listen d.sock "$@"; }; `
	ts.Check(ts.Exec("sh", "-ec", useSocket+doctest.Snippet(t, page, marker)))
}

// untilExists waits until a file exists.
func untilExists(ts *testscript.TestScript, name string) {
	ts.Check(servertest.Poll(servertest.Patience, nil, func() error {
		_, err := os.Stat(ts.MkAbs(name))
		return err
	}))
}
