package cli_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"luavs/cmd/luavs/api"
	"luavs/cmd/luavs/cli"
	"luavs/internal/testkit/servertest"
)

// TestMain runs luavs instead of the tests if [startDaemon] or a script asks for that.
func TestMain(m *testing.M) {
	if os.Getenv("LUAVS_TEST_MAIN") != "" {
		luavsMain()
	}
	testscript.Main(m, map[string]func(){"luavs": luavsMain})
}

// luavsMain runs luavs without the flags and the user of a daemon that this machine may have.
func luavsMain() {
	env := cli.SystemEnv("0.0.0-test")
	env.DaemonFlagsFile = os.Getenv("LUAVS_TEST_FLAGS")
	env.DaemonUser = ""
	os.Exit(cli.Main(os.Args[1:], env))
}

// startDaemon runs a daemon on a directory with one policy, and waits until its first virtual server has so many
// members. It returns the paths of the admin socket and of the policy.
func startDaemon(t *testing.T, source string, members int, flags ...string) (socket, policy string) {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	s := servertest.New(t, servertest.Root)
	s.Mkdir("policies")
	policy = s.Write("policies/policy.lua", source)
	socket = s.Path("luavs.sock")
	line := []string{"/usr/bin/env LUAVS_TEST_MAIN=1", self, "run --dataplane memory --listen", socket, filepath.Dir(policy)}
	s.Start("coreutils", strings.Join(append(line, flags...), " "), func() error {
		status, err := api.NewClient(socket).Status(t.Context())
		isReady := err == nil && len(status.Policies) == 1 && len(status.Policies[0].Services[0].Members) == members
		return servertest.Want(isReady, "got the status %+v and the error %v, want %d members", status, err, members)
	})
	return socket, policy
}
