package policy_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"luavs/internal/testkit/policytest"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/policy"
)

// A hint is a warning about a policy that is valid, but probably does not do what its author intends.

// modulesWithChecks is a txtar archive of two Lua modules. One returns its checks, and the other does not.
const modulesWithChecks = `
-- lib.lua --
return { web = check.http {}, more = { db = check.tcp {} } }
-- forgetful.lua --
local forgotten = check.tcp {}
`

// expectHints loads a policy that has the module lib in line 1 and code in line 2. It expects the hints, joined by
// newlines, to match a regular expression.
func expectHints(t *testing.T, code, wantPattern string) {
	t.Helper()
	policy := policytest.Load(t, "policy.lua", "local lib = require 'lib'\n"+code, policy.Options{})

	got := strings.Join(policy.Hints(), "\n")
	if !regexp.MustCompile(wantPattern).MatchString(got) {
		t.Errorf("%s\ngot the hints %q, want a match for %s", code, got, wantPattern)
	}
}

func TestAMisspeltCheckOfAModuleGetsAHint(t *testing.T) {
	chdirToArchive(t, modulesWithChecks)
	const want = `^line 2: lib.wbe is nil, so this health check is missing \(did you mean "web"\?\)$`

	for _, code := range []string{
		`virtual_server "10.0.0.1:80" { check = lib.wbe }`,
		`virtual_server "10.0.0.1:80" { check = { lib.more.db, lib.wbe } }`,
		`virtual_server "10.0.0.1:80" { check = check.any { lib.more.db, lib.wbe } }`,
		`virtual_server "10.0.0.1:80" { check = lib.web, real_server "192.168.0.1:80" { check = lib.wbe } }`,
		`monitor "m" { check = lib.wbe, real_server "192.168.0.1:80" { check = lib.web } }`,
	} {
		expectHints(t, code, want)
	}
}

func TestANotifierWithAnEmptyListOfServicesGetsAHint(t *testing.T) {
	chdirToArchive(t, modulesWithChecks)
	const hint = `^line 2: services = {} covers all virtual servers[^\n]*$`

	for notifier, want := range map[string]string{
		`notify.slack { url = "http://chat/", services = {} }`:                hint,
		`notify.alertmanager { url = "http://chat/", services = {} }`:         hint,
		`notify.slack { url = "http://chat/", services = { "10.0.0.1:80" } }`: `^$`,
		`notify.alertmanager { url = "http://chat/" }`:                        `^$`,
	} {
		expectHints(t, `virtual_server "10.0.0.1:80" {} `+notifier, want)
	}
}

// Cron fires when either the day of the month or the weekday matches. The author of this schedule probably means the
// first Wednesday of each month.
func TestACronScheduleWithBothDayFieldsGetsAHint(t *testing.T) {
	chdirToArchive(t, modulesWithChecks)
	const want = `^line 2: the cron .* every Wednesday, about 124 days a year; .* "wed#1"[^\n]*$`

	for _, code := range []string{
		`cron("0 19 1-7 * wed", print)`,
		`window { cron = "0 19 1-7 * wed", duration = "1h" }`,
		`virtual_server "10.0.0.1:80" { check = check.tcp { cron = "0 19 1-7 * wed" } }`,
	} {
		expectHints(t, code, want)
	}
}

// Beside service discovery, any name may be that of a later server, so the policy loads.
func TestAWindowForAWildcardGetsAHint(t *testing.T) {
	chdirToArchive(t, modulesWithChecks)
	const site = `virtual_server "10.0.0.1:80" { servers_from = source.lua { function() return {} end } } `

	expectHints(t, site+`window { cron = "@daily", duration = "1h", maintenance = "*" }`, `^line 2: [^\n]*close = true$`)
	expectHints(t, site+`window { cron = "@daily", duration = "1h", close = true }`, `^$`)
}

func TestAProgramThatCannotStartGetsAHint(t *testing.T) {
	chdirToArchive(t, modulesWithChecks)
	plain := filepath.Join(t.TempDir(), "plain")
	if err := os.WriteFile(plain, []byte("#!/bin/sh\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	const hint, none = `^line 2: this program cannot run on this machine: exec[ :][^\n]*`, `^$`

	for call, want := range map[string]string{
		`exec.run { "./restart" }`:                     hint + "relative path",
		`exec.run { "/no/such/restart" }`:              hint + "correct the path",
		`exec.run { "systemctl restart app" }`:         hint + "each argument as an item",
		`exec.run { "true", user = "no-such-user" }`:   hint + "no-such-user",
		`exec.start { "` + plain + `" }`:               hint + "chmod",
		`exec.shell("true", { dir = "tmp" })`:          hint + "directory tmp: relative path",
		`exec.run { "true", dir = "/tmp" }`:            none,
		`exec.run { "true", user = ev.name }`:          none,
		`exec.run { ev.name }`:                         none,
		`exec.run { "tool", env = { PATH = "/opt" } }`: none,
		`exec.shell "no-such-program || true"`:         none,
		`exec.quote "no-such-program"`:                 none,
	} {
		expectHints(t, `on("problem", function(ev) `+call+` end)`, want)
	}
	nightly := policytest.Load(t, "policy.lua", `cron("0 3 * * *", function() exec.run { "/no/such/rotate" } end)`, policy.Options{})
	if got := strings.Join(nightly.Config().Hints, "\n"); !strings.Contains(got, "/no/such/rotate") {
		t.Errorf("the status has the hints %q, want one for the program of the job", got)
	}

	const service = `require "keepalived"; virtual_server "10.0.0.1 80" { real_server "192.168.0.1 80" { TCP_CHECK {}, `
	expectHints(t, service+`notify_down "/no/such/notify down" } }`, hint+"correct the path")
	expectHints(t, service+`notify_down "true down" } }`, none)
}

func TestPlausibleChecksAndSchedulesGetNoHint(t *testing.T) {
	chdirToArchive(t, modulesWithChecks)

	for _, code := range []string{
		`virtual_server "10.0.0.1:80" { check = lib.web, real_server "192.168.0.1:80" {} }`,
		`virtual_server "10.0.0.1:80" { check = lib.check }`,
		`virtual_server "10.0.0.1:80" {
		  real_server "192.168.0.1:80" { check = lib.web },
		  real_server "192.168.0.2:80" {},
		}`,
		`cron("0 19 * * wed#1", print) cron("0 19 1-7 * *", print) cron("@weekly", print)`,
	} {
		expectHints(t, code, `^$`)
	}
}

func TestACheckThatAModuleDoesNotExportMustBeUsed(t *testing.T) {
	chdirToArchive(t, modulesWithChecks)

	const src = `require "forgetful" every("1h", print)`
	policytest.ExpectLoadError(t, src, policy.Options{}, "forgetful.lua:1: check.tcp is not used")
}

func TestANameIsSuggestedOnlyWhereAMixUpDoesHarm(t *testing.T) {
	chdirToArchive(t, modulesWithChecks)
	const (
		hint, none = `^[^\n]* has the same trigger and scope [^\n]* give each a name$`, `^$`

		remedy  = `on("down", remedy { print }) `
		window  = `window { cron = "0 2 * * *", duration = "1h", enter = print } `
		gate    = `window { cron = "0 2 * * *", duration = "1h" } `
		catchUp = `every("1h", { catch_up = "1h" }, print) `
		job     = `every("1h", print) `
	)
	for code, want := range map[string]string{
		remedy + remedy + remedy: hint,
		window + window:          hint,
		catchUp + catchUp:        hint,

		remedy + window + catchUp: none,
		gate + gate + job + job:   none,

		remedy + `on("down", remedy { name = "logs", print })`:                       none,
		remedy + `on("drained", remedy { print })`:                                   none,
		remedy + `virtual_server "10.0.0.1:80" { on = { down = remedy { print } } }`: none,
		window + strings.Replace(window, "0 2", "0 3", 1):                            none,
	} {
		expectHints(t, code+` monitor "m" { check = lib.web, real_server "192.168.0.1:80" }`, want)
	}
}

func TestTwoRemediesCannotHaveOneName(t *testing.T) {
	src := strings.Repeat(`on("down", remedy { name = "fix", print })`+"\n", 2)
	_, err := policy.Load(t.Context(), "policy.lua", []byte(src), policy.Options{})
	const want = `policy.lua:2: field "name": another remedy is already named "fix"`
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %s", err, want)
	}
}

func TestAQuorumHandlerThatCannotRunGetsAHint(t *testing.T) {
	chdirToArchive(t, modulesWithChecks)
	const (
		hint, none = `^line 2: this handler never gets quorum_\w+, .* policy.standard {}$`, `^$`

		plain    = `virtual_server "10.0.0.1:80" {} `
		standard = `virtual_server "10.0.0.2:80" { policy = policy.standard {}, real_server "192.168.0.1:80" } `
	)
	for code, want := range map[string]string{
		plain + `on("quorum_lost", print)`:                                         hint,
		plain + `on({ "up", "quorum_gained" }, print)`:                             hint,
		standard + `virtual_server "10.0.0.3:80" { on = { quorum_lost = print } }`: hint,

		plain + standard + `on("quorum_lost", print)`:                                   none,
		`virtual_server "10.0.0.3:80" { policy = print, on = { quorum_lost = print } }`: none,

		`virtual_server "10.0.0.3:80" { sorry_redirect = "https://status.example.org/" } on("quorum_lost", print)`: none,
	} {
		expectHints(t, code, want)
	}
}

func TestAMalformedJSONPathGetsAHint(t *testing.T) {
	chdirToArchive(t, modulesWithChecks)
	const hint, none = `^line 2: the method json of a response raises an error .*path .*want names[^\n]*$`, `^$`

	for call, want := range map[string]string{
		`res:json "checks['db.main'].ok"`:    hint,
		`res:json('checks[\'db.main\'].ok')`: hint,
		`res:json [==[list[-1].ok]==]`:       hint,
		`res:json ""`:                        hint,
		`res:json "."`:                       hint,

		// The method may be that of another object, so the policy must load.
		`({ json = print }):json "a..b"`:    hint,
		`res:json(".status").status`:        hint,
		`http.get("http://a/"):json "a..b"`: hint,

		`res:json 'checks["db.main"].ok'`: none,
		`res:json()`:                      none,
		`res:json(res.body)`:              none,
		`res:json("list[" .. 1 .. "]")`:   none,
	} {
		code := `virtual_server "10.0.0.1:80" { check = check.http { function(res) return ` + call + ` end } }`
		expectHints(t, code, want)
	}
}

func TestATrackedWeightWithoutPreemptionGetsAHint(t *testing.T) {
	const weighted = `track = { { check.process "haproxy", weight = -20 } }, `
	for fields, wantsHint := range map[string]bool{
		weighted + `priority = 110`: true,
		`priority = 110, track = { check.process "a", { check.process "b", weight = 2 }, { check.process "c", weight = 2 } }`: true,

		weighted: false,
		weighted + `priority = 110, prefer = true`:        false,
		weighted + `priority = 110, prefer = "10.0.0.3"`:  false,
		`priority = 110, track = check.process "haproxy"`: false,

		// A low number in the file makes the director ineligible, which needs no preemption.
		`priority = 110, track = check.file { path = "/run/maintenance", want = "number", weight = -254 }`: false,
	} {
		code := `vrrp "web" { interface = "eth0", id = 51, ` + fields + ` }`
		options := policy.Options{Allow: host.Permissions{Folders: []string{"/run"}}}

		hints := policytest.Load(t, "policy.lua", code, options).Hints()

		hasHint := len(hints) == 1 && strings.Contains(hints[0], "a tracked weight moves no VIP")
		if hasHint != wantsHint || !wantsHint && len(hints) > 0 {
			t.Errorf("%s: got the hints %q, want one: %v", fields, hints, wantsHint)
		}
	}
}
