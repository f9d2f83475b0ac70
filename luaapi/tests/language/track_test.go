package language_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
)

// The field track of a VRRP instance lists health checks of the load balancer itself, like keepalived's track_script.
// While such a check fails, the instance gives up its virtual IP, or its priority changes by the item's weight.

// vrrpTracking returns the declaration of a VRRP instance with the given field track. Its name is "v" and its ID.
func vrrpTracking(id int, track string) string {
	const format = `vrrp "v%[1]d" { interface = "eth0", id = %[1]d, addresses = "203.0.113.%[1]d", track = %[2]s } `
	return fmt.Sprintf(format, id, track)
}

// trackedItems describes the items of all VRRP instances, such as "app: down, weight -20 (refused); link: up".
func trackedItems(l *policytest.Live) string {
	var items []string
	for _, vip := range l.Policy.Config().VIPs {
		for _, item := range vip.Track() {
			text := fmt.Sprintf("%s: %v", item.Name, item.State)
			if item.Weight != 0 {
				text += fmt.Sprintf(", weight %d", item.Weight)
			}
			if item.Reason != "" {
				text += " (" + item.Reason + ")"
			}
			items = append(items, text)
		}
	}
	return strings.Join(items, "; ")
}

// awaitNextRun advances time until the Lua global runs changes.
func awaitNextRun(l *policytest.Live) {
	before := l.Lua("return runs")
	for l.Lua("return runs") == before {
		l.Advance(10 * time.Millisecond)
	}
}

// The policy is reloaded before each run of the check, so the state changes only if rise and fall count across reloads.
func TestTrackCountsConsecutiveResultsAcrossReloads(t *testing.T) {
	const (
		check = `
runs = 0
local app = check.lua { rise = 2, fall = 3, function() runs = runs + 1 return %t, "as set by the test" end }
`
		track = `{ { app, name = "app", weight = -20 } }`

		unknown = "app: unknown, weight -20"
		up      = "app: up, weight -20"
		down    = "app: down, weight -20 (as set by the test)"
	)
	policy := func(checkPasses bool) string {
		return fmt.Sprintf(check, checkPasses) + vrrpTracking(1, track) + vrrpTracking(2, track)
	}
	inBothInstances := func(item string) string { return item + "; " + item }
	steps := []struct {
		checkPasses bool
		want        string
	}{
		{checkPasses: false, want: up},
		{checkPasses: false, want: up},
		{checkPasses: false, want: down},
		{checkPasses: true, want: down},
		{checkPasses: true, want: up},
	}
	policytest.WithActivePolicy(t, policy(true), func(l *policytest.Live) {
		l.Expect("at first", trackedItems(l), inBothInstances(unknown))
		awaitNextRun(l)

		for i, step := range steps {
			before := trackedItems(l)
			l.Load(policy(step.checkPasses))
			l.Expect(fmt.Sprint("after the reload of step ", i), trackedItems(l), before)

			awaitNextRun(l)
			l.Expect(fmt.Sprint("after the run of step ", i), trackedItems(l), inBothInstances(step.want))
			l.ExpectLua("runs of the check that both instances share", "return runs", "1")
		}
	})
}

// If an edited item began as unknown, a reload could cause a failover.
func TestTrackKeepsItsStateWhenRenamedOrChanged(t *testing.T) {
	policytest.WithActivePolicy(t, vrrpTracking(1, `check.interface "lo"`), func(l *policytest.Live) {
		l.Advance(3 * time.Second)

		renamed := vrrpTracking(2, `{ { check.interface "lo", name = "link" } }`)
		l.Load(renamed + vrrpTracking(3, `check.interface "lo"`))
		l.Expect("the same check in two new instances", trackedItems(l), "link: up; interface lo: up")

		l.Load(vrrpTracking(2, `{ { check.interface "nosuch0", name = "link" } }`))
		l.Expect("another check under the same name", trackedItems(l), "link: up")

		l.Advance(3 * time.Second)
		l.Expect("after that check has run", trackedItems(l), "link: down (nosuch0 does not exist)")
	})
}

func TestATrackedCheckIsDownIfItFailsOrCannotRun(t *testing.T) {
	tests := []struct{ check, wantReason string }{
		{`check.exec { "/nosuch" }`, "no such file"},
		{`check.lua { function() error "oops" end }`, "oops"},
		{`check.lua { function() sleep "1h" end }`, "did not finish in time"},
		{`check.combine { check.interface "lo", function() error "oops" end }`, "oops"},
		{`check.all { check.interface "lo", check.interface "nosuch0" }`, "nosuch0 does not exist"},
		{`check.ttl { ttl = "5s" }`, "no report within 5s"},

		// The target of a tracked check is the local host, which belongs to no virtual server.
		{`check.lua { function(rs) return false, rs.ip .. " of " .. tostring(rs.service) end }`, "127.0.0.1 of nil"},
	}
	for _, tt := range tests {
		t.Run(tt.check, func(t *testing.T) {
			policytest.WithActivePolicy(t, vrrpTracking(1, tt.check), func(l *policytest.Live) {
				l.Advance(10 * time.Second)

				item := l.Policy.Config().VIPs[0].Track()[0]
				if item.State != model.StateDown {
					l.Errorf("got the state %v, want %v", item.State, model.StateDown)
				}
				l.ExpectIn("reason", item.Reason, tt.wantReason)
			})
		})
	}
}

// The engine runs tracked checks as it runs those of real servers, but users must not see or treat them as servers.
func TestATrackedItemIsNotARealServer(t *testing.T) {
	const handlers = `
events, target = 0, false
on("up", function() events = events + 1 end)
on("down", function() events = events + 1 end)
`
	const track = `{ check.interface "lo", check.lua { function(rs) target = rs return false, "no" end } }`
	policytest.WithActivePolicy(t, handlers+vrrpTracking(1, track), func(l *policytest.Live) {
		l.Advance(time.Minute)

		// Whatever this call returns, it must have no effect.
		l.Lua(`target:drain "why"`)
		l.Advance(time.Minute)
		l.Expect("items after the policy's drain", trackedItems(l), "interface lo: up; lua: down (no)")
		l.ExpectLua("server events", "return events", "0")
		l.ExpectCount("virtual servers in the status", len(l.PolicyStatus().Services), 0)

		_, err := l.Engine.Command(l.Context(), request.Command{Do: request.DoDrain, Server: "127.0.0.1"}.From(""))
		l.ExpectIn("the error of an operator's drain", fmt.Sprint(err), `unknown server "127.0.0.1"`)

		health, err := l.Engine.Health(l.Context(), "policy.lua")
		if err != nil {
			l.Fatal(err)
		}
		want := vrrp.Health{Changes: health.Changes}
		if health != want {
			l.Errorf("got the health %+v, want %+v, which counts no server", health, want)
		}
	})
}

// check.ttl passes as long as another program reports a success regularly.
func TestATrackedTTLCheckTakesReportsByTheNamesOfItsInstanceAndItem(t *testing.T) {
	const track = `{ { check.ttl { ttl = "1m" }, name = "a" }, { check.ttl { ttl = "1m" }, name = "b" } }`
	policytest.WithActivePolicy(t, vrrpTracking(1, track), func(l *policytest.Live) {
		_, err := l.Engine.Report(l.Context(), request.Report{Server: "a", Service: "v1", Outcome: "pass"})

		if err != nil {
			l.Fatal(err)
		}
		l.Expect("items", trackedItems(l), "a: up; b: unknown")
	})
}

// check.process was added after the first release, so an existing policy may have defined its own.
func TestAPolicyMayStillDefineACheckNamedProcess(t *testing.T) {
	const definition = `check.define("process", {}, function() return false, "the policy's own" end) `
	policytest.WithActivePolicy(t, definition+vrrpTracking(1, "check.process {}"), func(l *policytest.Live) {
		l.Advance(3 * time.Second)

		l.Expect("items", trackedItems(l), "process: down (the policy's own)")
	})
}

func TestAnInvalidTrackIsRejected(t *testing.T) {
	tests := []struct{ track, want string }{
		{`"haproxy"`, `field "track": want a check`},
		{`{ 1 }`, `item 1 of "track": want a check`},
		{`{ check.interface "lo", weight = 1 }`, "needs its own braces"},
		{`{ { check.interface "lo", weight = 254 } }`, "from -253 to 253"},
		{`{ { check.interface "lo", wieght = 1 } }`, `did you mean "weight"`},
		{`{ { check.interface "lo", check.interface "lo" } }`, "want one check"},
		{
			`{ { check.interface "lo", name = "a" }, { check.interface "lo", name = "a" } }`,
			`two items have the name "a"`,
		},
		{`{ { check.file { path = "/a", want = "number" }, weight = 1 } }`, "set weight in check.file"},
		{`check.file { folder = "/a", want = "absent" }`, "use path"},
		{`check.http {}`, "needs port"},
		{`check.redis {}`, "needs port"},
		{`check.tcp { via = "service" }`, "leave out via"},
		{`check.tcp { port = 80, fall = { timeout = 0 } }`, "cannot ignore failures"},
		{`check.process {}`, "want either a name"},
		{`check.process { "a", match = "a" }`, "want either a name"},
		{`check.process { match = "(" }`, "missing closing"},
		{`check.process "/bin/a"`, "without its directory"},
		{`check.process { "a", min = 3, max = 2 }`, "less than min"},
		{`check.process { "a", min = 0 }`, "could never fail"},
		{`check.interface { "a", "b" }`, "want one name"},
		{`check.interface "a/b"`, "name of an interface"},
	}
	for _, tt := range tests {
		policytest.ExpectLoadError(t, vrrpTracking(1, tt.track), policy.Options{Allow: luatest.Everything}, tt.want)
	}
}

// announce holds an address without a VRRP election, so it has no priority that a weight could change.
func TestATrackOfAnnounceCannotHaveAWeight(t *testing.T) {
	tests := []struct{ track, want string }{
		{`{ { check.interface "lo", weight = 1 } }`, "only for vrrp"},
		{`check.file { path = "/a", want = "number" }`, "no priority to add"},
	}
	for _, tt := range tests {
		source := `announce "203.0.113.1" { track = ` + tt.track + ` }`

		policytest.ExpectLoadError(t, source, policy.Options{Allow: luatest.Everything}, tt.want)
	}
}

func TestTrackReverseInvertsTheStateAndTheWeight(t *testing.T) {
	const track = `{
  { check.interface "lo", name = "a", weight = 10, reverse = true },
  { check.interface "nosuch0", name = "b", reverse = true },
}`
	policytest.WithActivePolicy(t, vrrpTracking(1, track), func(l *policytest.Live) {
		l.Advance(3 * time.Second)

		l.Expect("items", trackedItems(l), "a: down, weight -10 (its check passes, and reverse is set); b: up")
	})
}
