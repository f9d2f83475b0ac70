package luaapi

import (
	"strings"
	"testing"
	"time"
)

// cured is a policy with a remedy that records the times of its runs in seconds, and with two
// servers beside one that is always up.
const cured = `
ran, cures = {}, false
local first
on("down", remedy { LIMITS function(ev)
  first = first or os.time()
  ran[#ran + 1] = ev.server.ip:sub(-1) .. "@" .. os.time() - first
  BODY
  if cures then health[ev.server.addr] = nil end
end })
virtual_server "10.0.0.1:80" {
  check = asked, real_server "192.168.0.1:80", real_server "192.168.0.2:80", real_server "192.168.0.3:80",
}
`

const ran = `return table.concat(ran, " ")`

func curedBy(limits, body string) string {
	return strings.NewReplacer("LIMITS", limits, "BODY", body).Replace(cured)
}

func TestARemedyThatHelpsRunsOnceAndStartsFromNothingWhenItHasSettled(t *testing.T) {
	withActivePolicy(t, curedBy(`max = 2, backoff = "10s", settle = "1m",`, ""), func(l *live) {
		l.pass(3 * time.Second)
		l.lua(`cures = true`)
		fail := func() {
			l.lua(`health["192.168.0.1:80"] = false`)
			l.pass(30 * time.Second)
		}
		fail()
		fail()
		l.expect("two runs", l.lua(`return #ran`), "2")
		fail()
		l.expect("within the hour there is no third one", l.lua(`return #ran`), "2")
		l.lua(`health["192.168.0.1:80"] = nil`)
		l.pass(2 * time.Minute)
		fail()
		l.expect("it was well for long enough", l.lua(`return #ran`), "3")
	})
}

func TestOldRunsOfARemedyCountNoMore(t *testing.T) {
	withActivePolicy(t, curedBy(`max = 1, within = "10m", settle = "1h",`, ""), func(l *live) {
		l.pass(3 * time.Second)
		l.lua(`cures = true; health["192.168.0.1:80"] = false`)
		l.pass(5 * time.Minute)
		l.lua(`health["192.168.0.1:80"] = false`)
		l.pass(4 * time.Minute)
		l.expect("within ten minutes", l.lua(`return #ran`), "1")
		l.lua(`health["192.168.0.1:80"] = nil`)
		l.pass(2 * time.Minute)
		l.lua(`health["192.168.0.1:80"] = false`)
		l.pass(time.Minute)
		l.expect("later", l.lua(`return #ran`), "2")
	})
}

func TestARemedyRunsForFewServersAtOnce(t *testing.T) {
	for _, c := range []struct{ limits, want string }{
		{`at_once = 1, max = 1,`, "30"}, {`at_once = 2, max = 1,`, "0"},
	} {
		withActivePolicy(t, curedBy(c.limits, `sleep("30s")`), func(l *live) {
			l.pass(3 * time.Second)
			l.lua(`health["192.168.0.1:80"] = false; health["192.168.0.2:80"] = false`)
			l.pass(5 * time.Minute)
			runs := strings.Fields(l.lua(ran))
			if len(runs) != 2 {
				t.Fatalf("%s ran %q", c.limits, runs)
			}
			_, second, _ := strings.Cut(runs[1], "@")
			l.expect(c.limits, second, c.want)
		})
	}
}

func TestARecoveredServerGetsNoRemedy(t *testing.T) {
	withActivePolicy(t, curedBy(`at_once = 1,`, `sleep("30s")`), func(l *live) {
		l.pass(3 * time.Second)
		l.lua(`health["192.168.0.1:80"] = false`)
		l.pass(2 * time.Second)
		l.lua(`health["192.168.0.2:80"] = false`)
		l.pass(2 * time.Second)
		l.lua(`cures = true; health["192.168.0.2:80"] = nil`)
		l.pass(5 * time.Minute)
		l.expect("only the first", l.lua(ran), "1@0")
	})
}

func TestARemedyOnlyRunsIfItIsTo(t *testing.T) {
	withActivePolicy(t, curedBy(`only_if = function(ev) return ev.server.ip == "192.168.0.2" end, max = 1,`, ""), func(l *live) {
		l.pass(3 * time.Second)
		l.lua(`health["192.168.0.1:80"] = false; health["192.168.0.2:80"] = false`)
		l.pass(5 * time.Minute)
		l.expect("ran", l.lua(ran), "2@0")
	})
}

func TestTheOnlyServerInRotationGetsNoRemedy(t *testing.T) {
	const policy = `
ran = 0
on("down", remedy { backoff = "10s", max = 1, function(ev) ran = ran + 1 end })
virtual_server "10.0.0.1:80" {
  check = asked, real_server "192.168.0.1:80", real_server "192.168.0.2:80",
  policy = policy.standard { minimum_up = 1 },
}`
	withActivePolicy(t, policy, func(l *live) {
		l.pass(3 * time.Second)
		l.lua(`health["192.168.0.2:80"] = false`)
		l.pass(time.Minute)
		l.expect("the other one serves", l.lua(`return ran`), "1")
		l.lua(`health["192.168.0.1:80"] = false`)
		l.pass(time.Minute)
		l.expect("this one serves, though it is down", l.lua(`return ran`), "1")
		l.expect("members", l.members(shop), "192.168.0.1:80*1")
		l.lua(`health["192.168.0.2:80"] = nil`)
		l.pass(time.Minute)
		l.expect("it is let go", l.lua(`return ran`), "2")
	})
}

func TestAFailedRemedyCountsAsARun(t *testing.T) {
	withActivePolicy(t, curedBy(`max = 2, backoff = "10s",`, `error("no such host")`), func(l *live) {
		l.pass(3 * time.Second)
		l.lua(`health["192.168.0.1:80"] = false`)
		l.pass(5 * time.Minute)
		l.expect("ran", l.lua(ran), "1@0 1@10")
		if !strings.Contains(l.logged.String(), "no such host") {
			t.Errorf("the error is not in the log:\n%s", l.logged)
		}
	})
}

func TestARemedyOfAVirtualServerRunsOnce(t *testing.T) {
	withActivePolicy(t, `
ran = 0
on("quorum_lost", remedy { function(ev) ran = ran + 1 end })
virtual_server "10.0.0.1:80" { check = asked, real_server "192.168.0.1:80", policy = policy.standard {} }`, func(l *live) {
		l.pass(3 * time.Second)
		l.lua(`health["192.168.0.1:80"] = false`)
		l.pass(10 * time.Minute)
		l.expect("ran", l.lua(`return ran`), "1")
	})
}

func TestRunsOfARemedyCountAfterAReload(t *testing.T) {
	policy := curedBy(`max = 2, backoff = "10s", settle = "10m",`, "")
	const fail = `cures = true; health["192.168.0.1:80"] = false`
	withActivePolicy(t, policy, func(l *live) {
		l.pass(3 * time.Second)
		l.lua(fail)
		l.pass(time.Minute)
		l.expect("before", l.lua(`return #ran`), "1")
		l.load(policy)
		l.pass(time.Minute)
		l.lua(fail)
		l.pass(time.Minute)
		l.lua(fail)
		l.pass(time.Minute)
		l.expect("after", l.lua(`return #ran`), "1")
		l.load(policy)
		l.pass(15 * time.Minute)
		l.lua(fail)
		l.pass(time.Minute)
		l.expect("well for long enough, over a reload", l.lua(`return #ran`), "1")
	})
}

// Both servers hang within a second: the one that hangs last is in rotation until the policy
// function has decided.
func TestTheServerThatHangsLastGetsItsRemedyToo(t *testing.T) {
	const policy = `
ran = ""
on("down", remedy { backoff = "10m", at_once = 2, function(ev) ran = ran .. ev.server.ip .. " " end })
virtual_server "10.0.0.1:80" {
  check = asked, real_server "192.168.0.1:80", real_server "192.168.0.2:80",
  policy = function(vs) sleep("300ms") return vs:up() end,
}`
	withActivePolicy(t, policy, func(l *live) {
		l.pass(5 * time.Second)
		l.lua(`health["192.168.0.1:80"] = false`)
		l.pass(1500 * time.Millisecond)
		l.lua(`health["192.168.0.2:80"] = false`)
		l.pass(5 * time.Second)
		l.expect("ran", l.lua(`return ran`), "192.168.0.1 192.168.0.2 ")
	})
}

func TestARunThatWaitsIsNotLostByAReload(t *testing.T) {
	policy := curedBy(`max = 3, backoff = "1m",`, "")
	withActivePolicy(t, policy, func(l *live) {
		l.pass(3 * time.Second)
		l.lua(`health["192.168.0.1:80"] = false`)
		l.pass(30 * time.Second)
		l.expect("before", l.lua(ran), "1@0")
		l.load(strings.Replace(policy, "ran, cures", `health["192.168.0.1:80"] = false; ran, cures`, 1))
		l.pass(20 * time.Second)
		l.expect("within the pause", l.lua(ran), "")
		l.pass(20 * time.Second)
		l.expect("after it", l.lua(ran), "1@0")
		l.pass(10 * time.Minute)
		l.expect("until it gives up", l.lua(ran), "1@0 1@120")
	})
}

func TestARemedyThatFailsIsInTheStatus(t *testing.T) {
	withActivePolicy(t, curedBy(`max = 2, backoff = "1m",`, `if not cures then print(ev.service.nme) end`), func(l *live) {
		failures := func() string {
			status, err := l.engine.Status(l.Context())
			if err != nil {
				t.Fatal(err)
			}
			return strings.Join(status.Policies[0].Failures, "\n")
		}
		l.pass(3 * time.Second)
		l.lua(`health["192.168.0.1:80"] = false`)
		l.pass(10 * time.Second)
		if got := failures(); !strings.Contains(got, `remedy at policy.lua:4 failed: 192.168.0.1:80: policy.lua:`) {
			t.Errorf("the status says %q", got)
		}
		l.lua(`cures = true`)
		l.pass(2 * time.Minute)
		l.expect("once it has worked", failures(), "")
	})
}

// endlessRemedy returns a policy whose remedy never ends, for a server that is down.
func endlessRemedy(service, body string) string {
	return `
health["192.168.0.1:80"], runs = false, 0
on("down", remedy { backoff = "1m", function(ev) runs = runs + 1 ` + body + ` sleep("1h") end })
pool = ` + service + ` { check = asked, real_server "192.168.0.1:80", real_server "192.168.0.2:80" }`
}

func TestARemedyThatAReloadInterrupts(t *testing.T) {
	for _, service := range []string{`virtual_server "10.0.0.1:80"`, `monitor "databases"`} {
		t.Run("releases its server of "+service, func(t *testing.T) {
			const state = `return pool:find("192.168.0.1:80").state`
			withActivePolicy(t, endlessRemedy(service, `ev.server:maintenance("repair")`), func(l *live) {
				l.pass(10 * time.Second)
				l.expect("during the remedy", l.lua(state), "maintenance")
				l.load(endlessRemedy(service, ""))
				l.pass(10 * time.Second)
				l.expect("after the reload", l.lua(state), "down")
			})
		})
		t.Run("runs again for "+service, func(t *testing.T) {
			withActivePolicy(t, endlessRemedy(service, ""), func(l *live) {
				l.pass(10 * time.Second)
				l.load(endlessRemedy(service, ""))
				l.pass(2 * time.Minute)
				l.expect("runs after the reload", l.lua(`return runs`), "1")
			})
		})
	}
}
