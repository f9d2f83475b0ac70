package cli

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"luavs/internal/testkit/checktest"
)

// schedulerHintsOf returns the hints of luavs check about short connections.
func schedulerHintsOf(t *testing.T, policy string) []string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "web.lua")
	checktest.Write(t, path, []byte(policy))
	var out strings.Builder
	code := Main([]string{"check", path}, Env{Out: &out, Err: &out})
	if code != ExitOK {
		t.Fatalf("%s: exit code %d:\n%s", policy, code, &out)
	}
	return regexp.MustCompile("HINT .*short connections.*").FindAllString(out.String(), -1)
}

func TestCheckSaysWhereTheSchedulerDefeatsAFeature(t *testing.T) {
	const (
		web    = `virtual_server "10.0.0.1:80" { check = check.tcp {}, `
		marked = `virtual_server { fwmark = 7, check = check.http {}, `
		one    = `real_server "192.168.0.1:80" { weight = 100 }, `
		two    = one + `real_server "192.168.0.2:80" { weight = 50, tags = { canary = true } }, `
		source = `servers_from = source.dns { name = "web.example.org", port = 80 }, `
		slow   = `slow_start = "1m", `
		wlc    = `scheduler = "wlc"`
		canary = `policy = policy.canary { share = "5%" }, `
	)
	for _, c := range []struct{ policy, want string }{
		{web + two + slow + wlc, "wlc defeats slow_start"},
		{web + source + slow + wlc, "wlc defeats slow_start"},
		{marked + source + slow + wlc, "wlc defeats slow_start"},
		{web + two + slow + `scheduler = "nq"`, "nq defeats slow_start"},
		{web + two + canary + wlc, "wlc defeats the weighting"},
		{web + two + canary + `scheduler = "sed"`, "sed defeats the weighting"},

		{web + two, ""},
		{web + source, ""},
		{web + two + slow, ""},
		{web + two + canary, ""},
		{web + one + slow + wlc, ""},
		{web + two + slow + canary + `scheduler = "wrr"`, ""},
		{web + two + slow + `scheduler = "mh"`, ""},
		{web + two + slow + `policy = policy.primary { roles = false }, ` + wlc, ""},
	} {
		expectOneHint(t, c.policy, schedulerHintsOf(t, c.policy+"}"), c.want)
	}
}
