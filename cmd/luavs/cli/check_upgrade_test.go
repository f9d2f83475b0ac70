package cli_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"luavs/internal/testkit/servertest"
)

func TestTheCheckOfAnUpgradeHasTheFlagsOfTheRunningDaemon(t *testing.T) {
	const policy = `assert(env.get "SITE" == "a shop")
		virtual_server "10.0.0.1:80" { check = check.exec { "true" }, real_server "192.168.0.1:80" }`
	const both = "--allow-env SITE --allow-exec"
	// The daemon has got the former flags from LUAVS_FLAGS, and the file now has the present ones.
	for name, tt := range map[string]struct{ unit, former, present, want string }{
		"a proxy":                       {both + " --dataplane proxy", "", "--nothing", "proxy\n"},
		"the last flag counts":          {both + " --dataplane=proxy", "-dataplane kernel", "-dataplane kernel", "kernel\n"},
		"a proxy keeps its flags":       {"--allow-env SITE --dataplane proxy", "", "--allow-exec", "exit status 1"},
		"a proxy has a dropped flag":    {both + " --dataplane proxy", "--former", "", "not defined: --former"},
		"a restart adds a flag":         {"--allow-env SITE", "", "--allow-exec", "kernel\n"},
		"a restart loses a flag":        {"", both, "--allow-env SITE", "exit status 1"},
		"a restart loses a dropped one": {"", both + " --former", both, "kernel\n"},
		"a restart would fail":          {both, "", "--nothing", "not defined: --nothing"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			// The shell stands for a daemon of another version. It runs the script named run, which waits for input.
			files := map[string]string{"run": "echo >started; read -r _", "web.lua": policy, "flags": fmt.Sprintf("LUAVS_FLAGS=%q", tt.present)}
			for name, text := range files {
				if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			daemon := exec.Command("sh", strings.Fields("run "+tt.unit+" "+tt.former+" web.lua")...)
			daemon.Dir, daemon.Env = dir, []string{"SITE=a shop", "LUAVS_FLAGS=" + tt.former}
			input, _ := daemon.StdinPipe()
			if err := daemon.Start(); err != nil {
				t.Fatal(err)
			}
			defer daemon.Wait()
			defer input.Close()
			servertest.Await(t, func() error {
				_, err := os.Stat(filepath.Join(dir, "started"))
				return err
			})

			check := exec.Command("luavs", "check-upgrade", fmt.Sprint(daemon.Process.Pid))
			check.Env = append(os.Environ(), "LUAVS_TEST_FLAGS="+filepath.Join(dir, "flags"))
			out, err := check.CombinedOutput()

			wantsSuccess := strings.HasSuffix(tt.want, "\n")
			if got := fmt.Sprint(string(out), err); !strings.Contains(got, tt.want) || wantsSuccess != (err == nil) {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}
