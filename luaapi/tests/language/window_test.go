package language_test

import (
	"testing"
	"time"

	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
)

// A window is a recurring period, such as a nightly maintenance window. It has a cron schedule and a duration.

func TestAWindowLastsItsDurationWhenDaylightSavingTimeChanges(t *testing.T) {
	const src = `
window { cron = "30 2 * * *", duration = "45m", timezone = "Europe/Berlin" }
on("start", print)`
	window := policytest.Load(t, "policy.lua", src, policy.Options{}).Config().Windows[0]

	wantStarts := map[string]time.Time{
		"02:30 is skipped, so it starts at 03:00":       time.Date(2026, time.March, 29, 1, 0, 0, 0, time.UTC),
		"02:30 occurs twice, and only the first counts": time.Date(2026, time.October, 25, 0, 30, 0, 0, time.UTC),
	}
	for name, start := range wantStarts {
		t.Run(name, func(t *testing.T) {
			for offset := -6 * time.Hour; offset < 6*time.Hour; offset += time.Minute {
				moment := start.Add(offset)

				got := window.IsActive(moment)

				want := offset >= 0 && offset < window.Duration
				if got != want {
					t.Fatalf("IsActive(%v) = %v, want %v", moment, got, want)
				}
			}
		})
	}
}

// Windows were added after the first release. An existing policy may use the name window for a variable, and the name
// except for a field of a check that it defines.
func TestPoliciesMayStillUseTheNamesThatWindowsIntroduced(t *testing.T) {
	policies := []string{
		`local window = 5 assert(window == 5)`,
		`window = nil assert(type(window) == "nil")`,
		`function window() return 5 end assert(window() == 5)`,
		`check.define("own", { except = "" }, function() end)
		virtual_server "10.0.0.1:80" { check = check.own { except = "x" }, real_server "10.1.0.1:80" }`,
	}
	for _, source := range policies {
		policytest.Load(t, "policy.lua", source+` on("start", print)`, policy.Options{})
	}
}

func TestAnInvalidWindowIsRejected(t *testing.T) {
	daily := func(fields string) string {
		return `window { cron = "@daily", duration = "1h", ` + fields + ` } `
	}
	tests := []struct{ policy, want string }{
		{`print(window {}.active)`, "needs cron and duration"},
		{`window { cron = "x", duration = 5 }`, `field "cron"`},
		{daily(`timezone = "Mars"`), `field "timezone"`},
		{daily(`maintenance = { "web9" }`), `no server has the name or address "web9"`},
		{daily(`maintenance = {}, services = { "www" }`), `no virtual server "www"`},
		{daily(`maintenance = "*"`), "use close = true"},
		{daily(`close = true, maintenance = { "web1" }`), "has no effect with close"},
		{daily(`close = true, services = {}`), "name the virtual servers to close"},
		{`monitor "front" { check = check.tcp {} } ` + daily(`close = true, services = "front"`), `no virtual server "front"`},
		{daily(`name = "a"`) + daily(`name = "a"`), "already named"},
	}
	for _, tt := range tests {
		policytest.ExpectLoadError(t, tt.policy, policy.Options{}, tt.want)
	}
}

func TestDuringAndExceptTakeOnlyWindows(t *testing.T) {
	policies := []string{
		`check.tcp { during = "night" }`,
		`remedy { except = 5, print }`,
		`notify.call { except = true, print }`,
	}
	for _, source := range policies {
		policytest.ExpectLoadError(t, source, policy.Options{}, "want a window")
	}
}
