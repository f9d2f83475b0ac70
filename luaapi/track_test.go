package luaapi

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"luavs/engine"
	"luavs/engine/vrrp"
	"luavs/luaapi/scripttest"
)

// tracking returns the nth vrrp of a policy.
func tracking(n int, track string) string {
	return fmt.Sprintf(`vrrp "v%d" { interface = "eth0", id = %[1]d, addresses = "203.0.113.%[1]d", track = %s } `, n, track)
}

// tracked returns what each VIP tracks.
func (l *live) tracked() string {
	var all []string
	for _, vip := range l.policy.Config().VIPs {
		for _, t := range vip.Track() {
			all = append(all, strings.TrimSpace(fmt.Sprintf("%s %v %d %s", t.Name, t.State, t.Weight, t.Reason)))
		}
	}
	return strings.Join(all, "; ")
}

// nextRun lets time pass until the check that counts runs has run again.
func (l *live) nextRun() {
	for before := l.lua("return runs"); l.lua("return runs") == before; {
		l.pass(10 * time.Millisecond)
	}
}

const countedCheck = `runs = 0 well = %v
local app = check.lua { rise = 2, fall = 3, function() runs = runs + 1 return well, "run " .. tostring(well) end } `

func TestTrackKeepsItsStreakAcrossReloads(t *testing.T) {
	item := `{ { app, name = "app", weight = -20 } }`
	policy := func(well bool) string { return fmt.Sprintf(countedCheck, well) + tracking(1, item) + tracking(2, item) }
	both := func(state string) string { return state + "; " + state }
	withActivePolicy(t, policy(true), func(l *live) {
		l.expect("at first", l.tracked(), both("app unknown -20"))
		l.nextRun()
		for i, step := range []struct {
			well bool
			want string
		}{
			{false, "app up -20"}, {false, "app up -20"}, {false, "app down -20 run false"},
			{true, "app down -20 run false"}, {true, "app up -20"},
		} {
			before := l.tracked()
			l.load(policy(step.well))
			l.expect("after a reload", l.tracked(), before)
			l.nextRun()
			l.expect(fmt.Sprint("step ", i), l.tracked(), both(step.want))
			l.expect("runs for two vrrp", l.lua("return runs"), "1")
		}
	})
}

func TestTrackKeepsItsStateWhenRenamedOrChanged(t *testing.T) {
	withActivePolicy(t, tracking(1, `check.interface "lo"`), func(l *live) {
		l.pass(3 * time.Second)
		l.load(tracking(2, `{ { check.interface "lo", name = "link" } }`) + tracking(3, `check.interface "lo"`))
		l.expect("renamed, and shared", l.tracked(), "link up 0; interface lo up 0")
		l.load(tracking(2, `{ { check.interface "nosuch0", name = "link" } }`))
		l.expect("changed", l.tracked(), "link up 0")
		l.pass(3 * time.Second)
		l.expect("checked", l.tracked(), "link down 0 nosuch0 does not exist")
	})
}

func TestTrackFailsIfItsCheckCannotRun(t *testing.T) {
	for check, reason := range map[string]string{
		`check.exec { "/nosuch" }`:                                                   "no such file",
		`check.lua { function() error "oops" end }`:                                  "oops",
		`check.lua { function() sleep "1h" end }`:                                    "did not finish in time",
		`check.combine { check.interface "lo", function() error "oops" end }`:        "oops",
		`check.all { check.interface "lo", check.interface "nosuch0" }`:              "nosuch0 does not exist",
		`check.ttl { ttl = "5s" }`:                                                   "no report within 5s",
		`check.lua { function(rs) return false, rs.ip .. tostring(rs.service) end }`: "127.0.0.1nil",
	} {
		withActivePolicy(t, tracking(1, check), func(l *live) {
			l.pass(10 * time.Second)
			if got := l.policy.Config().VIPs[0].Track()[0]; got.State != engine.StateDown || !strings.Contains(got.Reason, reason) {
				t.Errorf("%s: got %+v, want down with %q", check, got, reason)
			}
		})
	}
}

func TestTrackIsNoServer(t *testing.T) {
	policy := `events = 0 on("up", function() events = events + 1 end) on("down", function() events = events + 1 end) ` +
		tracking(1, `{ check.interface "lo", check.lua { function(rs) self = rs return false, "no" end } }`)
	withActivePolicy(t, "self = false "+policy, func(l *live) {
		l.pass(time.Minute)
		l.lua(`self:drain "why"`)
		l.pass(time.Minute)
		l.expect("tracked", l.tracked(), "interface lo up 0; lua down 0 no")
		l.expect("events", l.lua("return events"), "0")
		if _, err := l.engine.Order(l.Context(), engine.Order{Do: engine.DoDrain, Server: "127.0.0.1"}); err == nil {
			t.Error("an operator has drained a track")
		}
		h, err := l.engine.Health(l.Context(), "policy.lua")
		h.Changes = 0
		if err != nil || h != (vrrp.Health{}) {
			t.Errorf("health: %+v, %v", h, err)
		}
		if status, err := l.engine.Status(l.Context()); err != nil || len(status.Policies[0].Services) > 0 {
			t.Errorf("status: %+v, %v", status, err)
		}
	})
}

func TestTrackTakesReports(t *testing.T) {
	withActivePolicy(t, tracking(1, `{ { check.ttl { ttl = "1m" }, name = "a" }, { check.ttl { ttl = "1m" }, name = "b" } }`), func(l *live) {
		if _, err := l.engine.Report(l.Context(), engine.Report{Server: "a", Service: "v1", Outcome: "pass"}); err != nil {
			t.Fatal(err)
		}
		l.expect("tracked", l.tracked(), "a up 0; b unknown 0")
	})
}

func TestOlderPoliciesMayDefineLaterKinds(t *testing.T) {
	define := `check.define("process", {}, function() return false, "mine" end) `
	withActivePolicy(t, define+tracking(1, "check.process {}"), func(l *live) {
		l.pass(3 * time.Second)
		l.expect("tracked", l.tracked(), "process down 0 mine")
	})
}

func TestTrackMistakes(t *testing.T) {
	const lo = `check.interface "lo"`
	for policy, want := range map[string]string{
		tracking(1, `"haproxy"`):                                                         `field "track": want a check`,
		tracking(1, `{ 1 }`):                                                             `item 1 of "track": want a check`,
		tracking(1, `{ `+lo+`, weight = 1 }`):                                            "needs its own braces",
		tracking(1, `{ { `+lo+`, weight = 254 } }`):                                      "from -253 to 253",
		tracking(1, `{ { `+lo+`, wieght = 1 } }`):                                        `did you mean "weight"`,
		tracking(1, `{ { `+lo+`, `+lo+` } }`):                                            "want one check",
		tracking(1, `{ { `+lo+`, name = "a" }, { `+lo+`, name = "a" } }`):                `two items have the name "a"`,
		`announce "203.0.113.1" { track = { { ` + lo + `, weight = 1 } } }`:              "only for vrrp",
		tracking(1, `{ { check.file { path = "/a", want = "number" }, weight = 1 } }`):   "set weight in check.file",
		tracking(1, `check.file { folder = "/a", want = "absent" }`):                     "use path",
		`announce "203.0.113.1" { track = check.file { path = "/a", want = "number" } }`: "no priority to add",
		tracking(1, `check.http {}`):                                                     "needs port",
		tracking(1, `check.redis {}`):                                                    "needs port",
		tracking(1, `check.tcp { via = "service" }`):                                     "leave out via",
		tracking(1, `check.tcp { port = 80, fall = { timeout = 0 } }`):                   "cannot ignore failures",
		tracking(1, `check.process {}`):                                                  "want either a name",
		tracking(1, `check.process { "a", match = "a" }`):                                "want either a name",
		tracking(1, `check.process { match = "(" }`):                                     "missing closing",
		tracking(1, `check.process "/bin/a"`):                                            "without its directory",
		tracking(1, `check.process { "a", min = 3, max = 2 }`):                           "less than min",
		tracking(1, `check.process { "a", min = 0 }`):                                    "could never fail",
		tracking(1, `check.interface { "a", "b" }`):                                      "want one name",
		tracking(1, `check.interface "a/b"`):                                             "name of an interface",
	} {
		_, err := Load(t.Context(), "policy.lua", []byte(policy), Options{Log: quiet, Allow: scripttest.Everything})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", policy, err, want)
		}
	}
}

func TestTrackReverseHasTheOppositeEffect(t *testing.T) {
	items := `{ { check.interface "lo", name = "a", weight = 10, reverse = true }, { check.interface "nosuch0", name = "b", reverse = true } }`
	withActivePolicy(t, tracking(1, items), func(l *live) {
		l.pass(3 * time.Second)
		l.expect("tracked", l.tracked(), "a down -10 its check passes, and reverse is set; b up 0")
	})
}
