package cli

import (
	"slices"
	"strings"
	"testing"

	"github.com/urfave/cli/v3"

	"luavs/cmd/luavs/daemon"
	"luavs/internal/testkit/hosttest"
)

// TestUnitCommand checks that luavs accepts the command of the unit, and that the unit creates its
// directories.
func TestUnitCommand(t *testing.T) {
	u := hosttest.Unit(t, "Service")
	words := strings.Fields(u["ExecStart"])
	if len(words) < 3 || words[0] != "/usr/local/bin/luavs" || words[1] != "run" {
		t.Fatalf("ExecStart=%s", u["ExecStart"])
	}
	own := slices.DeleteFunc(words[2:], func(word string) bool { return word == "$LUAVS_FLAGS" })
	if len(own) != len(words)-3 || u["EnvironmentFile"] != "-/etc/default/luavs" {
		t.Errorf("EnvironmentFile=%s; the command lacks its flags: %s", u["EnvironmentFile"], u["ExecStart"])
	}
	run := runCommand()
	paths, err := run.parse(own)
	if err != nil || !slices.Equal(paths, []string{"/etc/luavs"}) {
		t.Errorf("paths %v, %v", paths, err)
	}
	socket := run.flagOf("--listen").(*cli.StringFlag).Destination
	state := run.flagOf("--state").(*cli.StringFlag).Destination
	if *socket != defaultSocket || "/run/"+u["RuntimeDirectory"]+"/luavs.sock" != *socket {
		t.Errorf("socket %s, RuntimeDirectory=%s", *socket, u["RuntimeDirectory"])
	}
	if *state != daemon.DefaultStateDir || "/var/lib/"+u["StateDirectory"] != *state {
		t.Errorf("state %s, StateDirectory=%s", *state, u["StateDirectory"])
	}
}
