package cli

import (
	"net/netip"
	"path/filepath"
	"strings"
	"testing"

	"luavs/engine/control"
	"luavs/internal/testkit/checktest"
	"luavs/ipvs/hostcheck"
	"luavs/luaapi/policy"
	"luavs/luaapi/reload"
)

// settingHintsOf returns the hints about the settings of a virtual server with some fields.
func settingHintsOf(t *testing.T, fields string, sysctls hostcheck.Sysctls, syncs bool) []string {
	t.Helper()
	const prelude = `local function one(t) return real_server "192.168.0.1:80" (t or {}) end
		local function two(t) return real_server "192.168.0.2:80" (t or {}) end
		local heavy = { weight = 100 }
		local function slow(weight) return check.http { degraded_latency = "1s", degraded_weight = weight } end
	`
	path := filepath.Join(t.TempDir(), "web.lua")
	checktest.Write(t, path, []byte(prelude+`virtual_server "10.0.0.1:80" { `+fields+` }`))
	policies, err := reload.Load(t.Context(), []string{path}, policy.Options{})
	if err != nil {
		t.Fatalf("%s: %v", fields, err)
	}
	defer closePolicies(policies)
	return control.IneffectiveSettings(&policies[0].Config().Services[0], sysctls, directorAt("10.0.0.2"), syncs)
}

// directorAt is a machine with one address.
type directorAt string

func (d directorAt) Addrs() map[netip.Addr]bool {
	return map[netip.Addr]bool{netip.MustParseAddr(string(d)): true}
}

func (directorAt) Unheard(netip.Addr) string { return "" }

func expectOneHint(t *testing.T, about string, got []string, want string) {
	t.Helper()
	if want == "" && len(got) > 0 || want != "" && (len(got) != 1 || !strings.Contains(got[0], want)) {
		t.Errorf("%s:\ngot  %q\nwant %q", about, got, want)
	}
}

func TestSettingsWithoutEffect(t *testing.T) {
	for fields, want := range map[string]string{
		`one(), two()`: "",

		`slow_start = 9, one(heavy), on = { down = function(ev) ev.service:add "192.168.0.2:80" end }`:  "",
		`slow_start = 9, one(heavy), on = { down = function() metrics.counter("n"):add() end }`:         "the only server",
		`slow_start = 9, one(), two(), on = { up = function(ev) ev.server.weight = 50 end }`:            "",
		`slow_start = 9, one(), two(), on = { up = function(ev) print(ev.server.weight) end }`:          "cannot be lowered",
		`slow_start = 9, one(), two(), check = check.lua { function() return true, nil, 50 end }`:       "",
		`slow_start = 9, one(), two(), check = check.lua { function() return false, "no", "body" end }`: "cannot be lowered",

		`scheduler = "dh", one(), two()`:                                       "hashes the VIP",
		`protocol = "udp", one_packet = true, one(), two()`:                    "wlc sends all datagrams to one server",
		`protocol = "udp", one_packet = true, one()`:                           "",
		`protocol = "udp", one_packet = true, scheduler = "wrr", one(), two()`: "",
		`protocol = "udp", scheduler = "nq", one(), two()`:                     "counts active connections",
		`protocol = "udp", one(), two()`:                                       "",
		`scheduler_flags = "flag-1", one()`:                                    "wlc ignores",
		`scheduler = "mh", scheduler_flags = { "mh-fallback", "mh-port" }`:     "",
		`protocol = "udp", pe = "sip", one()`:                                  "without persistence",
		`pe = "sip", one()`:                                                    "only over UDP",
		`pe = "sip", persistence = 60, one()`:                                  "only over UDP",
		`protocol = "udp", pe = "sip", persistence = 60, one()`:                "",

		`scheduler = "rr", policy = policy.canary { share = "0%" }, one(), two()`:                              "weighting by the policy",
		`scheduler = "lc", policy = policy.weighted(function() return 1 end), one(), two()`:                    "weighting by the policy",
		`policy = policy.weighted(function() return 1 end), one(), two()`:                                      "",
		`scheduler = "rr", one(heavy), two()`:                                                                  "giving servers different weights has no effect",
		`scheduler = "rr", one { weight = 0 }, two(heavy)`:                                                     "",
		`scheduler = "rr", policy = policy.haproxy { stick = true }, one(heavy), two()`:                        "",
		`scheduler = "rr", check = slow "50%", one(heavy), two(heavy)`:                                         "degraded_weight has no effect, because the scheduler rr",
		`scheduler = "rr", check = slow "50%", one(), two()`:                                                   "use wrr, and weights above 1",
		`scheduler = "rr", protocol = "udp", one_packet = true, slow_start = 9, one(), two()`:                  "use wrr, and weights",
		`scheduler = "rr", check = slow(0), one(), two()`:                                                      "",
		`check = slow "50%", one(heavy), two()`:                                                                "degraded_weight has no effect on 192.168.0.2:80,",
		`slow_start = "1m", one(), two()`:                                                                      "slow_start has no effect on 192.168.0.1:80, 192.168.0.2:80",
		`slow_start = "1m", one(heavy), two { slow_start = 0 }`:                                                "",
		`slow_start = "1m", scheduler = "rr", one(), two()`:                                                    "rr treats all weights above 0 alike; use wrr, and weights above 1",
		`slow_start = "1m", one(heavy)`:                                                                        "only server in rotation",
		`slow_start = "1m", one(heavy), servers_from = source.dns { name = "web.example.org", port = 80 }`:     "",
		`slow_start = "1m", policy = policy.primary { roles = false }, one(heavy), two(heavy)`:                 "only server in rotation",
		`hold_down = "10s", one(), two()`:                                                                      "never goes down",
		`hold_down = "10s", one { check = check.tcp {} }, two()`:                                               "",
		`protocol = "udp", one_packet = true, scheduler = "rr", one { upper_threshold = 9 }`:                   "upper_threshold has no effect",
		`observe = true, one(), two()`:                                                                         "",
		`observe = true, protocol = "udp", one()`:                                                              "only TCP",
		`observe = true, one()`:                                                                                "fewer than two",
		`observe = true, policy = policy.parts.over(policy.primary { roles = false }, tostring), one(), two()`: "fewer than two",
		`observe = { max = "25%" }, one(), two()`:                                                              "25% of 2 servers",

		`forward = "local", one()`:                       `"local" delivers the clients of 192.168.0.1:80`,
		`forward = "local", real_server "10.0.0.2:80"`:   "",
		`forward = "local", real_server "10.0.0.1:80"`:   "",
		`real_server "127.0.0.1:80"`:                     "",
		`forward = "tunnel", real_server "[fe80::1]:80"`: "link-local",
		`forward = "tunnel", real_server "[fd00::1]:80"`: "",
	} {
		expectOneHint(t, fields, settingHintsOf(t, fields, hostcheck.Sysctls{ExpireFlows: true}, false), want)
	}
}

func TestSettingsWithoutEffectOnThisDirector(t *testing.T) {
	const observed, sticky = `observe = true, one(), two()`, `observe = true, persistence = 60, one(), two()`
	for _, c := range []struct {
		fields  string
		sysctls hostcheck.Sysctls
		syncs   bool
		want    string
	}{
		{fields: observed, want: "-w net.ipv4.vs.expire_nodest_conn=1"},
		{fields: observed, sysctls: hostcheck.Sysctls{Proxy: true}},
		{fields: sticky, want: "expire_quiescent_template=1 net.ipv4.vs.expire_nodest_conn=1"},
		{fields: sticky, sysctls: hostcheck.Sysctls{ExpireFlows: true}, want: "expire_quiescent_template=1"},
		{fields: sticky, sysctls: hostcheck.Sysctls{ExpireFlows: true, ExpireTemplates: true}},
		{fields: `forward = "tunnel", one(), real_server "[fd00::1]:80"`, syncs: true, want: "either [fd00::1]:80 or the sync"},
	} {
		expectOneHint(t, c.fields, settingHintsOf(t, c.fields, c.sysctls, c.syncs), c.want)
	}
}

func TestTheHintAboutReportsThatAProxyLoses(t *testing.T) {
	const advice = `initial = "up"`
	const reported = `check = check.ttl { ttl = "10m" }, `
	for fields, want := range map[string]string{
		reported + `one(), two()`: advice,
		reported + `servers_from = source.dns { name = "web.example.org", port = 80 }`: advice,
		`check = { check.tcp {}, check.ttl { ttl = "10m" } }, one()`:                   advice,

		`check = { check.tcp {}, check.ttl { ttl = "10m", initial = "up" } }, one()`:             "",
		`check = check.combine { check.ttl { ttl = "10m" }, function() return true end }, one()`: "",
		`one { check = check.ttl { ttl = "10m" } }, two { check = check.tcp {} }`:                "",
		reported + `policy = policy.primary { roles = false }, one(), two()`:                     "",
	} {
		expectOneHint(t, fields, settingHintsOf(t, fields, hostcheck.Sysctls{Proxy: true}, false), want)
		expectOneHint(t, fields+" with IPVS", settingHintsOf(t, fields, hostcheck.Sysctls{}, false), "")
	}
}
