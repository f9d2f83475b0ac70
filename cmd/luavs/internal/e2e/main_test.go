package e2e

import (
	"io"
	"os"
	"regexp"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"luavs/checks/servertest"
	"luavs/cmd/luavs/internal/cli"
)

// TestMain runs luavs instead of the tests if the environment says so. Tests use that to start the real
// program.
func TestMain(m *testing.M) {
	if os.Getenv("LUAVS_TEST_MAIN") != "" {
		luavsMain()
	}
	testscript.Main(m, map[string]func(){"luavs": luavsMain})
}

func luavsMain() { os.Exit(run(os.Args[1:], os.Stdout, os.Stderr)) }

// run runs a command of luavs in this process, and returns its exit code.
func run(args []string, stdout, stderr io.Writer) int {
	env := cli.SystemEnv("0.0.0-test")
	env.Out = stdout
	env.Err = stderr
	env.DaemonFlagsFile = os.Getenv("LUAVS_TEST_FLAGS") // not that of this machine
	env.DaemonUser = os.Getenv("LUAVS_TEST_USER")
	if os.Getenv(resyncsVariable) != "" {
		reportResyncs(&env)
	}
	breakDataplane(&env, os.Getenv(faultsVariable))
	return cli.Main(args, env)
}

func TestScripts(t *testing.T) {
	testscript.Run(t, testscript.Params{
		Dir: "testdata",
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"until-status":    func(ts *testscript.TestScript, _ bool, args []string) { untilStatus(ts, args[0], true) },
			"until-no-status": func(ts *testscript.TestScript, _ bool, args []string) { untilStatus(ts, args[0], false) },
			"until-exists":    func(ts *testscript.TestScript, _ bool, args []string) { untilExists(ts, args[0]) },
		},
	})
}

// untilExists waits until a file exists.
func untilExists(ts *testscript.TestScript, name string) {
	ts.Check(servertest.Poll(servertest.Patience, nil, func() error {
		_, err := os.Stat(ts.MkAbs(name))
		return err
	}))
}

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
