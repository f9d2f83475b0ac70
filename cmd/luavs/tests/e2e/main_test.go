package e2e

import (
	"io"
	"log"
	"os"
	"path/filepath"
	"testing"

	"luavs/cmd/luavs/cli"
)

const programName = "luavs"

// TestMain runs luavs instead of the tests if the binary has that name, or if the environment says so. Tests use that
// to start the real program.
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) == programName || os.Getenv("LUAVS_TEST_MAIN") != "" {
		os.Exit(run(os.Args[1:], os.Stdout, os.Stderr))
	}
	dir, err := os.MkdirTemp("", "luavs-e2e")
	if err != nil {
		log.Fatalf("create a directory for PATH: %v", err)
	}
	defer os.RemoveAll(dir)
	err = linkIntoPath(dir)
	if err != nil {
		log.Fatalf("put luavs into PATH: %v", err)
	}
	m.Run()
}

// linkIntoPath lets scripts find this binary as luavs. It makes no copy, because each kernel test has a process of its
// own, and copying is slow in User Mode Linux.
func linkIntoPath(dir string) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	err = os.Symlink(self, filepath.Join(dir, programName))
	if err != nil {
		return err
	}
	return os.Setenv("PATH", dir+":"+os.Getenv("PATH"))
}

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
