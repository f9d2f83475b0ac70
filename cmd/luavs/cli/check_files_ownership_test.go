package cli

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"luavs/internal/testkit/servertest"
)

func TestCheckNamesTheFilesThatTheDaemonWillRefuse(t *testing.T) {
	servertest.AsRoot(t)
	const setUp = `
cat >p.lua <<END
require "shared"
require "own"
virtual_server "10.0.0.1:80" {
  check = { check.exec { "$PWD/probe" }, check.exec { "$PWD/good" }, check.exec { "$PWD/missing" } },
  real_server "192.168.0.1:80",
}
every("1m", function() exec.run { "$PWD/job" } end)
END
touch shared.lua own.lua
for name in probe good interpreter; do echo '#!/bin/sh' >$name; done
echo "#!$PWD/interpreter" >job
chmod 755 probe good job; chmod 777 interpreter; chmod 666 p.lua
chown 12345 shared.lua probe; chown daemon own.lua`
	dir := t.TempDir()
	t.Chdir(dir)
	if out, err := exec.CommandContext(t.Context(), "sh", "-euc", setUp).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	warning := regexp.MustCompile(`(?m)^warning: the daemon will refuse to (?:load |run /\S+/)([\w.]+).*; run ch(?:mod|own) `)
	for _, tt := range []struct{ name, daemon, flags, want string }{
		{"under the unit", "daemon", "", "p.lua shared.lua interpreter probe"},
		{"with the daemon's user for programs", "daemon", "--exec-user daemon", "p.lua shared.lua interpreter probe"},
		{"with another user for programs", "daemon", "--exec-user nobody", "p.lua shared.lua"},
		{"as root, whose programs run as nobody", "no-such-user", "", "own.lua p.lua shared.lua"},
		{"without the unit's user", "no-such-user", "--exec-user root", "own.lua p.lua shared.lua interpreter probe"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var out strings.Builder
			code := Main(strings.Fields("check --allow-exec "+tt.flags+" p.lua"), Env{Out: &out, Err: &out, DaemonUser: tt.daemon})
			var named []string
			for _, match := range warning.FindAllStringSubmatch(out.String(), -1) {
				named = append(named, match[1])
			}
			if got := strings.Join(named, " "); code != ExitOK || got != tt.want {
				t.Errorf("exit code %d and warnings of %q, want %q:\n%s", code, got, tt.want, &out)
			}
		})
	}
}
