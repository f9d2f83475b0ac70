package checks_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"luavs/internal/testkit/policytest"
	"luavs/ipvs"
	"luavs/luaapi/policy"
)

// A hint is a warning about a policy that loads, but probably does not do what its author meant.

func TestHintsAboutChecksThatAVRRPInstanceTracks(t *testing.T) {
	const policyFormat = `vrrp "web" { interface = "eth0", id = 1, addresses = "203.0.113.1", track = { { %s } } }`
	dir := t.TempDir()
	for name, mode := range map[string]os.FileMode{"not-executable": 0o644, "no-shebang": 0o755} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("exit 0\n"), mode); err != nil {
			t.Fatal(err)
		}
	}

	tests := []struct {
		name, track, wantHint string
		wantTracks            int
	}{
		{
			name:       "an interval that looks like milliseconds",
			track:      `check.tcp { port = 80, every = 2000 }`,
			wantHint:   `line 1: every = 2000 is in seconds, which makes 33m20s; write "2000ms" or "33m20s"`,
			wantTracks: 1,
		},
		{
			name:       "a long interval with a unit",
			track:      `check.tcp { port = 80, every = "2000s", timeout = 60 }`,
			wantTracks: 1,
		},
		{
			name:       "a missing program",
			track:      `check.exec { "[[" }`,
			wantHint:   "this check cannot run on this machine: exec [[: file does not exist",
			wantTracks: 1,
		},
		{
			name:       "an optional program that exists",
			track:      `check.exec { "true" }, optional = true`,
			wantTracks: 1,
		},
		{
			name:       "an optional program that is missing",
			track:      `check.exec { "DIR/missing" }, optional = true`,
			wantHint:   "does not track this optional check",
			wantTracks: 0,
		},
		{
			name:       "an optional program that is not executable",
			track:      `check.exec { "DIR/not-executable" }, optional = true`,
			wantHint:   "chmod +x",
			wantTracks: 0,
		},
		{
			name:       "an optional script without an interpreter line",
			track:      `check.exec { "DIR/no-shebang" }, optional = true`,
			wantHint:   "#!/bin/sh",
			wantTracks: 1,
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			src := fmt.Sprintf(policyFormat, strings.ReplaceAll(tt.track, "DIR", dir))

			policy := policytest.Load(t, "web.lua", src, policy.Options{Kernel: ipvs.NewMemory()})

			policytest.ExpectHint(t, policy, tt.wantHint)
			if got := len(policy.Config().Tracks); got != tt.wantTracks {
				t.Errorf("got %d tracked checks, want %d", got, tt.wantTracks)
			}
		})
	}
}

func TestHintsAboutVirtualServersInTheSyntaxOfKeepalived(t *testing.T) {
	const policyFormat = `
		require "keepalived"
		virtual_server "10.0.0.1 80" { real_server "192.168.0.1 80" { %s }, %s }`
	const discovery = `servers_from = source.dns { name = "web.example.org", port = 80 }`

	tests := []struct {
		name, serviceFields, serverFields, wantHint string
		wantChecks                                  int
	}{
		{
			name:          "a slow start that looks like milliseconds",
			serviceFields: `slow_start = 30000`,
			wantHint:      `slow_start = 30000 is in seconds, which makes 8h20m0s; write "30000ms"`,
		},
		{
			name:          "a plausible slow start",
			serviceFields: `slow_start = 600`,
		},
		{
			name:          "only the declared server has a check",
			serviceFields: discovery,
			serverFields:  `TCP_CHECK {}`,
			wantHint:      "the servers of servers_from have no health check",
			wantChecks:    1,
		},
		{
			name:          "discovered servers have a check too",
			serviceFields: discovery + `, check = check.tcp {}`,
			serverFields:  `TCP_CHECK {}`,
			wantChecks:    1,
		},
		{
			name:          "a weight that discovered servers do not get",
			serviceFields: discovery + `, weight (10)`,
			wantHint:      "weight 10 does not apply to the servers of servers_from",
		},
		{
			name:          "an optional program that is missing",
			serviceFields: `alpha`,
			serverFields:  `MISC_CHECK { misc_path "/no/such/check", optional = true }`,
			wantHint:      "this optional check is left out",
		},
		{
			name:          "an optional program that exists",
			serviceFields: `alpha`,
			serverFields:  `MISC_CHECK { misc_path "true", optional = true }`,
			wantChecks:    1,
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			src := fmt.Sprintf(policyFormat, tt.serverFields, tt.serviceFields)

			policy := policytest.Load(t, "web.lua", src, policy.Options{Kernel: ipvs.NewMemory()})

			policytest.ExpectHint(t, policy, tt.wantHint)
			if got := len(policy.Config().Services[0].Servers[0].Checks); got != tt.wantChecks {
				t.Errorf("the declared server has %d checks, want %d", got, tt.wantChecks)
			}
		})
	}
}
