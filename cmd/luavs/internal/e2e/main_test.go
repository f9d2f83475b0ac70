package e2e

import (
	"io"
	"os"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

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
