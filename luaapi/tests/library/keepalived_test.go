package library_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/model"
	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/policytest"
	"luavs/ipvs"
	"luavs/luaapi/policy"
)

// The tests in this file cover require "keepalived", which lets a policy use the keywords of keepalived.conf.

// This is the example of the thesis that LuaVS began with, changed only as far as Lua's syntax requires.
func TestAHealthcheckFunctionSelectsTheMembersAtEachDelayLoop(t *testing.T) {
	const policy = `require "keepalived"
healthy = { ["192.168.0.1:80"] = true, ["192.168.0.2:80"] = true }
calls = 0
virtual_server "10.0.0.1:80" {
  lb_algo "wrr",
  lb_kind "NAT",
  delay_loop (2),
  real_server "192.168.0.1:80" { weight (1) },
  real_server "192.168.0.2:80" { weight (3) },
  sorry_server "192.168.0.9:80",
  healthcheck = function(service, dests)
    calls = calls + 1
    local list = {}
    for _, dest in ipairs(dests) do
      if healthy[dest.addr] then list[#list + 1] = dest end
    end
    return list
  end,
}`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(time.Second)
		l.ExpectMembers("at first", "192.168.0.1:80*1 192.168.0.2:80*3")

		l.RunLua(`healthy["192.168.0.1:80"] = nil`)
		l.Advance(3 * time.Second)
		l.ExpectMembers("with one healthy server", "192.168.0.2:80*3")

		l.RunLua(`healthy = {}`)
		l.Advance(3 * time.Second)
		l.ExpectMembers("without a healthy server", "192.168.0.9:80*1")

		l.RunLua(`healthy["192.168.0.1:80"] = true`)
		l.Advance(3 * time.Second)
		l.ExpectMembers("after a recovery", "192.168.0.1:80*1")

		l.ExpectLua("five to eight calls in ten seconds", `return calls >= 5 and calls <= 8`, "true")
	})
}

func TestAHealthcheckFunctionMaySetWeightsInsteadOfReturningAList(t *testing.T) {
	const policy = `require "keepalived"
virtual_server "10.0.0.1:80" {
  delay_loop = 2, lb_algo = "wrr", lb_kind = "NAT",
  real_server "192.168.0.1:80" { weight = 1 },
  healthcheck = function(service, dests)
    dests[1].weight = 7
    log.info("looked", { service = service.addr })
  end,
}`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(3 * time.Second)

		l.ExpectMembers("after the function has run", "192.168.0.1:80*7")
		l.ExpectIn("log", l.Logged.String(), "service=10.0.0.1:80")
	})
}

// keepalivedPrelude enables keepalived's keywords. TCP_CHECK is replaced by the mock check, and record(label) returns a
// notify function whose calls takeNotifications reports.
const keepalivedPrelude = `require "keepalived"
check.tcp = function() return asked end
notifications = {}
function record(label)
  return function(ev)
    notifications[#notifications + 1] = label .. (ev.server and " " .. ev.server.ip or "")
  end
end
`

// withKeepalivedPolicy is like WithActivePolicy for a policy that begins with keepalivedPrelude.
func withKeepalivedPolicy(t *testing.T, src string, f func(l *policytest.Live)) {
	t.Helper()
	policytest.WithActivePolicy(t, keepalivedPrelude+src, f)
}

// takeNotifications returns and forgets the recorded notifications, such as "quorum_up, down 192.168.0.1".
func takeNotifications(l *policytest.Live) string {
	l.Helper()
	recorded := l.Lua(`return table.concat(notifications, ", ")`)
	l.RunLua(`notifications = {}`)
	return recorded
}

func TestKeepalivedNotifiesOfServerAndQuorumChanges(t *testing.T) {
	const policy = `
virtual_server "10.0.0.1 80" {
  quorum (2), quorum_up = record "quorum_up", quorum_down = record "quorum_down", inhibit_on_failure,
  real_server "192.168.0.1 80" { TCP_CHECK {}, notify_up = record "up", notify_down = record "down" },
  real_server "192.168.0.2 80" { TCP_CHECK {}, inhibit_on_failure = false },
  real_server "192.168.0.3 80" {},
}`
	withKeepalivedPolicy(t, policy, func(l *policytest.Live) {
		l.Advance(3 * time.Second)
		l.ExpectIn("at the start", takeNotifications(l), "quorum_up")

		l.FailChecks("192.168.0.1:80")
		l.Advance(3 * time.Second)
		l.Expect("after one failure", takeNotifications(l), "down 192.168.0.1")
		l.ExpectMembers("with inhibit_on_failure", "192.168.0.1:80*0 192.168.0.2:80*1 192.168.0.3:80*1")

		l.FailChecks("192.168.0.2:80")
		l.Advance(3 * time.Second)
		l.Expect("after two failures", takeNotifications(l), "quorum_down")
		l.ExpectMembers("without inhibit_on_failure", "192.168.0.1:80*0 192.168.0.3:80*1")

		l.PassChecks("192.168.0.1:80")
		l.Advance(3 * time.Second)
		recorded := takeNotifications(l)
		l.ExpectCount("notifications in "+recorded, len(strings.Split(recorded, ", ")), 2)
		l.ExpectIn("after a recovery", recorded, "quorum_up")
	})
}

// firstServiceSettings loads a policy, and returns the settings of its first virtual server as comparable text.
func firstServiceSettings(t *testing.T, src string) string {
	t.Helper()
	options := policy.Options{Kernel: ipvs.NewMemory(), Log: policytest.DiscardLog, Allow: luatest.Everything}
	policy, err := policy.Load(t.Context(), "web.lua", []byte(src), options)
	if err != nil {
		t.Fatal(err)
	}
	defer policy.Close(t.Context())

	s := policy.Config().Services[0]
	text := fmt.Sprintln(s.Spec, s.Observe != nil, s.Drain, s.Keep, s.MaxChange, s.RefuseExisting)
	text += fmt.Sprintln(s.Sources[0].ID, s.DeclaredTags)
	for _, server := range s.Servers {
		check := server.Checks[0]
		text += fmt.Sprintln(server.Destination, server.SlowStart, server.HoldDown, len(server.Checks))
		text += fmt.Sprintln(check.ID, check.Limits, check.Schedule, check.Fast)
	}
	return text
}

func TestACheckerWaitsBeforeARetryWhateverItsDelayLoop(t *testing.T) {
	const digest = `digest "0123456789abcdef0123456789abcdef"`
	for checker, want := range map[string]string{
		`TCP_CHECK { delay_before_retry (5) }`:          "5s",
		`TCP_CHECK { delay_before_retry (2) }`:          "2s",
		`TCP_CHECK {}`:                                  "1s",
		`HTTP_GET { url { path "/" } }`:                 "3s",
		`HTTP_GET { url { path "/", ` + digest + ` } }`: "3s",
	} {
		src := `require "keepalived"
			virtual_server "10.0.0.1 80" { delay_loop (2), real_server "192.168.0.1 80" { ` + checker + ` } }`

		check := policytest.Load(t, "web.lua", src, policy.Options{}).Config().Services[0].Servers[0].Checks[0]

		if got := check.Fast.String(); got != want {
			t.Errorf("%s: got %s, want %s", checker, got, want)
		}
	}
}

func TestNativeFieldsMeanTheSameInKeepalivedBlocks(t *testing.T) {
	withNativeFields := strings.NewReplacer(
		"SERVICE_FIELDS", `observe = true, drain = "5m", keep = 1, slow_start = "30s", hold_down = "10s",
			max_change = "30%", existing = "refuse", servers_from = source.dns { name = "web.test" },
			check = check.tcp { port = 81 }, forward = "dr", scheduler = "rr"`,
		"SERVER_FIELDS", `tags = { zone = "a" }, slow_start = "1m", upper_threshold = 9`,
		"HTTP_FIELDS", `rise = 3, every = "1s", bearer = "token"`,
	)
	// The last two blocks are not compared. They show that monitor and fwmark load in keepalived's syntax too.
	const keepalived = `require "keepalived"
virtual_server "10.0.0.1 80" {
  lb_algo "rr", delay_loop (6), delay_before_retry (3), SERVICE_FIELDS,
  real_server "192.168.0.1 80" { SERVER_FIELDS, HTTP_GET { HTTP_FIELDS, url { path "/a", body = "ok" } } },
  real_server "192.168.0.2 80" {},
}
monitor "db" { real_server "192.168.0.3 5432" { TCP_CHECK {} } }
virtual_server { fwmark = 7, lb_algo "rr", real_server "192.168.0.4 80" {} }`
	const native = `
virtual_server "10.0.0.1:80" {
  SERVICE_FIELDS,
  real_server "192.168.0.1:80" {
    SERVER_FIELDS,
    check = check.http { HTTP_FIELDS, path = "/a", body = "ok", rules = "keepalived", version = "1.0" },
  },
  real_server "192.168.0.2:80",
}`

	got := firstServiceSettings(t, withNativeFields.Replace(keepalived))
	want := firstServiceSettings(t, withNativeFields.Replace(native))

	if got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestKeepalivedSNINameIsTheServerNameOfTheCheck(t *testing.T) {
	const policy = `require "keepalived"
virtual_server "10.0.0.1 80" {
  lb_algo "rr", servers_from = source.dns { name = "web.test" },
  real_server "192.168.0.1 443" { SSL_GET { %s, virtualhost "shop.test", url { path "/" } } },
}`
	want := firstServiceSettings(t, fmt.Sprintf(policy, `server_name = "tls.test"`))
	for keywords, isSame := range map[string]bool{`sni_name "tls.test"`: true, `enable_sni, sni_name "tls.test"`: true, `enable_sni`: false} {
		got := firstServiceSettings(t, fmt.Sprintf(policy, keywords))
		if (got == want) != isSame {
			t.Errorf("%s: got\n%scompared with\n%s", keywords, got, want)
		}
	}
}

func TestAKeepalivedBlockTakesANativePolicyAndHandlers(t *testing.T) {
	const policy = `
virtual_server "10.0.0.1 80" {
  policy = policy.standard { backups = { "192.168.0.2:80" } },
  on = { down = record "native" },
  inhibit_on_failure,
  real_server "192.168.0.1 80" { TCP_CHECK {}, notify_down = record "down" },
  real_server "192.168.0.2 80" { TCP_CHECK {}, inhibit_on_failure = false },
}`
	withKeepalivedPolicy(t, policy, func(l *policytest.Live) {
		l.Advance(3 * time.Second)
		l.ExpectMembers("while the backup waits", "192.168.0.1:80*1")

		l.FailChecks("192.168.0.1:80")
		l.Advance(3 * time.Second)
		l.ExpectMembers("while the backup serves", "192.168.0.1:80*0 192.168.0.2:80*1")
		l.Expect("notifications", takeNotifications(l), "down 192.168.0.1, native 192.168.0.1")
	})
}

// Keepalived assumes that a server is up at the start, unless alpha is set. Its first success is then no change.
func TestTheFirstSuccessRunsNotifyUpOnlyWithAlpha(t *testing.T) {
	const template = `
check.tcp = function(fields)
  return check.lua { rules = "keepalived", every = 1, initial = fields.initial, function() return %t end }
end
virtual_server "10.0.0.1 80" {
  %s
  real_server "192.168.0.1 80" { TCP_CHECK {}, notify_up = record "up", notify_down = record "down" },
  real_server "192.168.0.2 80" { check = asked },
}`
	tests := []struct {
		name, keyword string
		checkPasses   bool
		want          string
	}{
		{name: "success", checkPasses: true, want: ""},
		{name: "failure", checkPasses: false, want: "down 192.168.0.1"},
		{name: "success with alpha", keyword: "alpha,", checkPasses: true, want: "up 192.168.0.1"},
		{name: "failure with alpha", keyword: "alpha,", checkPasses: false, want: "down 192.168.0.1"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			withKeepalivedPolicy(t, fmt.Sprintf(template, tt.checkPasses, tt.keyword), func(l *policytest.Live) {
				l.Advance(10 * time.Second)

				l.Expect("notifications", takeNotifications(l), tt.want)
			})
		})
	}
}

func TestHASuspendRunsScriptsOnlyWhileTheHostHasTheVIP(t *testing.T) {
	const template = `
virtual_server "%s 80" {
  ha_suspend, quorum_up = record "quorum_up", %s
  real_server "192.168.0.1 80" { TCP_CHECK {}, notify_down = record "down" },
  real_server "192.168.0.2 80" { TCP_CHECK {} },
}`
	tests := []struct{ name, vip, keyword, want string }{
		{name: "local VIP", vip: "127.0.0.1", want: "quorum_up, down 192.168.0.1"},
		{name: "local VIP with alpha", vip: "127.0.0.1", keyword: "alpha,", want: "quorum_up, down 192.168.0.1"},
		{name: "absent VIP", vip: "192.0.2.77", want: "quorum_up"},
		{name: "absent VIP with alpha", vip: "192.0.2.77", keyword: "alpha,", want: ""},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			withKeepalivedPolicy(t, fmt.Sprintf(template, tt.vip, tt.keyword), func(l *policytest.Live) {
				l.Advance(3 * time.Second)

				l.FailChecks("192.168.0.1:80")
				l.Advance(3 * time.Second)

				l.Expect("notifications", takeNotifications(l), tt.want)
			})
		})
	}
}

// gainsVIP makes the hooks of a policy wait for an address that every machine has, instead of for the VIP.
const gainsVIP = `
local hooks = require "keepalived.hooks"
local while_holding = hooks.while_holding
function hooks.while_holding(_, is_alpha) return while_holding("127.0.0.1", is_alpha) end
`

const suspendedHooksPolicy = `
limits { reload_grace = "1m" }
virtual_server "192.0.2.77 80" {
  ha_suspend, %s quorum_up = record "quorum_up",
  real_server "192.168.0.1 80" { TCP_CHECK {}, notify_up = record "up", notify_down = record "down" },
  real_server "192.168.0.2 80" { TCP_CHECK {} },
}`

func TestHooksThatWaitForTheVIPSurviveReloadsAndRunOnce(t *testing.T) {
	const stillFails = ` health["192.168.0.1:80"] = false`
	tests := []struct{ name, keyword, afterReload, want string }{
		{name: "a failure that lasts", afterReload: stillFails, want: "down 192.168.0.1"},
		{name: "a failure that ends", want: ""},
		{name: "a failure that lasts with alpha", keyword: "alpha,", afterReload: stillFails, want: "down 192.168.0.1, quorum_up"},
		{name: "a failure that ends with alpha", keyword: "alpha,", want: "quorum_up, up 192.168.0.1"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			policy := fmt.Sprintf(suspendedHooksPolicy, tt.keyword)
			withKeepalivedPolicy(t, policy, func(l *policytest.Live) {
				reload := func(setUp string) (notifications string) {
					l.Load(keepalivedPrelude + setUp + policy + tt.afterReload)
					l.Advance(5 * time.Second)
					l.RunLua(`table.sort(notifications)`)
					return takeNotifications(l)
				}
				l.Advance(3 * time.Second)
				l.FailChecks("192.168.0.1:80")
				l.Advance(3 * time.Second)

				l.Expect("notifications without the VIP", reload(""), "")
				l.Expect("notifications with the VIP", reload(gainsVIP), tt.want)
				l.Expect("notifications after a further reload", reload(gainsVIP), "")
			})
		})
	}
}

func TestAStartDropsTheHooksThatWereWaitingForTheVIP(t *testing.T) {
	policy := fmt.Sprintf(suspendedHooksPolicy, "")
	withKeepalivedPolicy(t, policy, func(l *policytest.Live) {
		l.Advance(3 * time.Second)
		// The fixture cannot restart, so the test supplies what the last process has left, and repeats the event.
		l.RunLua(`store.set("keepalived.hooks virtual_server tcp 192.0.2.77:80 192.168.0.1:80", { kind = "down", is_up = false })`)
		l.Policy.Config().Observer.Observe(model.Event{Kind: model.EventStart, At: time.Now()})
		l.Advance(time.Second)

		l.Load(keepalivedPrelude + gainsVIP + policy)
		l.Advance(5 * time.Second)

		l.Expect("notifications", takeNotifications(l), "")
	})
}

func TestTheHostsOfAnSMTPCheckInheritItsTiming(t *testing.T) {
	const template = `require "keepalived"
virtual_server "10.0.0.1 25" {
  retry (2), servers_from = source.dns { name = "mail.test" },
  real_server "192.168.0.1 25" { SMTP_CHECK { %s host { connect_port (26), %s } } },
}`
	const timing = `retry (5), delay_before_retry (2), connect_timeout (7), delay_loop (9),`
	want := firstServiceSettings(t, fmt.Sprintf(template, "", timing))
	policies := map[string]string{
		"the checker has the timing": fmt.Sprintf(template, timing, ""),
		"the host overrides it":      fmt.Sprintf(template, `retry (3), connect_timeout (1),`, timing),
	}
	for name, policy := range policies {
		if got := firstServiceSettings(t, policy); got != want {
			t.Errorf("%s: got\n%swant\n%s", name, got, want)
		}
	}
}

// A virtual server with a firewall mark has no port, so with direct routing its servers have port 0.
func TestALocalSorryServerServesAFirewallMark(t *testing.T) {
	const policy = `
virtual_server "fwmark 3" {
  lb_kind "DR",
  sorry_server "127.0.0.1 80",
  real_server "192.168.0.1 80" { TCP_CHECK {} },
}
health["192.168.0.1:0"] = false`
	withKeepalivedPolicy(t, policy, func(l *policytest.Live) {
		l.Advance(5 * time.Second)

		l.ExpectIn("the IPVS table", l.Kernel.String(), "-r 127.0.0.1:0 -g")
	})
}

func TestAnInhibitedSorryServerHasWeightZeroUntilItIsNeeded(t *testing.T) {
	const policy = `
virtual_server "10.0.0.1 80" {
  sorry_server "192.168.0.9 80", sorry_server_inhibit, sorry_server_lvs_method "TUN", lb_kind "DR",
  real_server "192.168.0.1 80" { TCP_CHECK {} },
}`
	withKeepalivedPolicy(t, policy, func(l *policytest.Live) {
		l.Advance(3 * time.Second)
		l.ExpectMembers("while the real server is up", "192.168.0.1:80*1 192.168.0.9:80*0")

		l.FailChecks("192.168.0.1:80")
		l.Advance(3 * time.Second)
		l.ExpectMembers("while the real server is down", "192.168.0.9:80*1")
	})
}

func TestTagsInAKeepalivedBlockMayHaveAnyName(t *testing.T) {
	const policy = `
virtual_server "10.0.0.1 80" {
  real_server "192.168.0.1 80" { TCP_CHECK {}, tags = { used = "yes", at = "home" } },
}`
	withKeepalivedPolicy(t, policy, func(l *policytest.Live) {
		l.Advance(3 * time.Second)
		l.ExpectMembers("with the tags", "192.168.0.1:80*1")
	})
}

func TestEachKeepalivedKeywordIsDocumentedAndHasAStub(t *testing.T) {
	// The script prints each keyword that the library knows. For a keyword that LuaVS refuses, the library has the
	// reason as a string.
	const listKeywords = `
local read = require "keepalived.read"
local words = require "keepalived.words"
local function list(block)
  for word, reader in pairs(block) do
    if type(word) == "string" then print(word, type(reader) == "string" and "refused" or "") end
  end
  for alias in pairs(block[read.aliases] or {}) do print(alias) end
end
list(words.virtual_server) list(words.real_server) list(words.url) list(words.elsewhere)
for name, block in pairs(words.checkers) do print(name) list(block) end`
	// Lua or LuaVS defines these names anyway, so their stubs are in other files.
	isDefinedElsewhere := map[string]bool{"type": true, "real_server": true, "check": true}
	page := doctest.Page(t, "migration/keepalived.md")
	stubs := policytest.ReadFile(t, "../../stubs/keepalived.d.lua")

	output, err := policytest.ScriptOutput(t, listKeywords)
	if err != nil {
		t.Fatal(err)
	}

	lines := strings.Split(output, ", ")
	if len(lines) < 80 {
		t.Errorf("got %d keywords, want at least 80", len(lines))
	}
	for _, line := range lines {
		keyword, note, _ := strings.Cut(line, "\t")
		needsStub := note != "refused" && !isDefinedElsewhere[keyword]
		if needsStub && !strings.Contains(stubs, "\nfunction "+keyword+"(") {
			t.Errorf("%s is not in stubs/keepalived.d.lua", keyword)
		}
		if !strings.Contains(page, "`"+keyword+"`") {
			t.Errorf("%s is not in docs/migration/keepalived.md", keyword)
		}
	}
}

func TestOmegaRunsNotifyDownAtShutdownForServersThatAreUp(t *testing.T) {
	const policy = `
virtual_server "10.0.0.1 80" {
  omega, quorum_down = record "quorum_down",
  real_server "192.168.0.1 80" { TCP_CHECK {}, notify_down = record "down" },
  real_server "192.168.0.2 80" { TCP_CHECK {}, notify_down = record "down" },
}`
	withKeepalivedPolicy(t, policy, func(l *policytest.Live) {
		l.Advance(3 * time.Second)
		l.FailChecks("192.168.0.1:80")
		l.Advance(3 * time.Second)
		takeNotifications(l)

		l.Policy.Stop(l.Context())

		l.Expect("notifications", takeNotifications(l), "down 192.168.0.2, quorum_down")
	})
}

func TestAKeepalivedConfGetsOneErrorThatSuggestsTheImporter(t *testing.T) {
	const conf = `! The shop
global_defs {
  router_id a
}
virtual_server 10.0.0.1 80 {
  lb_algo rr
}
`
	options := policy.Options{Kernel: ipvs.NewMemory(), Log: policytest.DiscardLog}
	_, err := policy.Load(t.Context(), "web.conf", []byte(conf), options)

	const want = "web.conf:2: this is a keepalived.conf, not a policy: convert it with luavs import web.conf >web.lua"
	if got := fmt.Sprint(err); got != want {
		t.Errorf("got the error %q, want %q", got, want)
	}
}

// A digest becomes a check.lua with code from the library. If its fingerprint changed, the directors of a cluster would
// not vote on it together during an upgrade.
func TestADigestCheckKeepsItsFingerprint(t *testing.T) {
	const src = `require "keepalived"
virtual_server "10.0.0.1 80" {
  delay_loop (6), delay_before_retry (1), retry (2), alpha, virtualhost "shop.test",
  real_server "192.168.0.1 80" {
    SSL_GET { enable_sni, url { path "/a", status_code (200), digest "0123456789abcdef0123456789abcdef" } },
  },
}`
	options := policy.Options{Group: new(cluster.Group), Log: policytest.DiscardLog}
	policy, err := policy.Load(t.Context(), "web.lua", []byte(src), options)
	if err != nil {
		t.Fatal(err)
	}
	defer policy.Close(t.Context())

	got := fmt.Sprintf("%x", policy.Config().Services[0].Servers[0].Checks[0].Fingerprint)

	const want = "f4988bf621fbd98c8cfd100789080c6e662de47ce3eafe221e057482898b64ed"
	if got != want {
		t.Errorf("got the fingerprint %s, want %s", got, want)
	}
}

func TestAnInvalidPersistenceKeywordSaysWhatItWants(t *testing.T) {
	tests := map[string]string{
		`persistence_timeout "long"`: `web.lua:1: persistence_timeout: want an integer from 0 to 2678400, got "long"`,
		`persistence_granularity`:    `web.lua:1: persistence_granularity: want a netmask or a prefix length, got true`,
		`persistence_engine "ftp"`:   `web.lua:1: persistence_engine: want "sip", got "ftp"`,
	}
	for keyword, want := range tests {
		src := `require "keepalived" virtual_server "10.0.0.1 80" { ` + keyword + ` }`

		options := policy.Options{Kernel: ipvs.NewMemory(), Log: policytest.DiscardLog}
		_, err := policy.Load(t.Context(), "web.lua", []byte(src), options)

		policytest.ExpectPrefix(t, "the error for "+keyword, fmt.Sprint(err), want)
	}
}
