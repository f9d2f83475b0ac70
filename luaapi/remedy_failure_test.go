//go:build !race || extended

package luaapi

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"luavs/engine"
)

func TestARemedyRepairsAReplicaOnlyOnceItHasFailed(t *testing.T) {
	const remedy = `ran = ""
local repair = remedy { max = 1, function(ev) ran = ran .. ev.server.ip .. " " .. ev.reason end }
`
	for name, database := range map[string]string{
		"by its role": `check = check.lua { every = "1s", fall = 1, function(rs)
		  if rs.ip == "192.168.0.1" then return true end
		  return not dead and "standby", dead and "dead" or "replica"
		end }, policy = policy.primary {}`,
		"by a slow function": `check = check.lua { every = "1s", fall = 1, function(rs) return rs.ip == "192.168.0.1", dead and "dead" or "replica" end },
		  policy = policy.primary { standby = function() sleep(3) return not dead end }`,
	} {
		for _, handler := range []string{`on("down", repair)`, `on("down", function(ev) repair(ev) end)`} {
			policy := "dead = false " + remedy + handler + `virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80", real_server "192.168.0.2:80", ` + database + " }"
			withActivePolicy(t, policy, func(l *live) {
				l.pass(2 * time.Minute)
				l.load(policy)
				l.pass(time.Minute)
				l.expect(name+", healthy", l.history("192.168.0.2"), "")
				l.lua(`dead = true`)
				l.pass(20 * time.Second)
				l.expect(name+", "+handler, l.lua(`return ran`), "192.168.0.2 dead")
			})
		}
	}
}

func TestARemedySparesAReplicaThatHasLostItsPrimary(t *testing.T) {
	const policy = `ran = ""
on("down", remedy { max = 1, function(ev) ran = ran .. ev.server.name end })
virtual_server "10.0.0.1:80" { policy = policy.primary {}, real_server "192.168.0.1:80" { name = "P" }, real_server "192.168.0.2:80" { name = "R" },
  check = check.lua { every = "1s", fall = 1, function(rs)
    if rs.name == "P" then return not away end
    return not lost and "standby", "replica"
  end } }`
	withActivePolicy(t, "away, lost = false, false "+policy, func(l *live) {
		l.pass(10 * time.Second)
		l.lua(`away, lost = true, true`)
		l.pass(time.Minute)
		l.expect("without a primary", l.lua(`return ran`), "P")
		l.load("away, lost = true, true " + policy)
		l.pass(2 * time.Minute)
		l.lua(`away = false`)
		l.pass(30 * time.Second)
		l.expect("after a reload, while it may reconnect", l.lua(`return ran`), "")
		l.pass(time.Minute)
		l.expect("when it has not", l.lua(`return ran`), "R")
	})
}

func TestARemedySparesAReplicaThatFailsBeforeItsPrimary(t *testing.T) {
	withActivePolicy(t, `ran, away = "", false
on("down", remedy { max = 1, function(ev) ran = ran .. ev.server.name end })
virtual_server "10.0.0.1:80" { policy = policy.primary {},
  real_server "192.168.0.1:80" { name = "P", check = check.lua { every = "1s", fall = 9, function() return not away end } },
  real_server "192.168.0.2:80" { name = "R", check = check.lua { every = "1s", fall = 3, function() return not away and "standby" end } } }`, func(l *live) {
		l.pass(10 * time.Second)
		l.lua(`away = true`)
		l.pass(time.Minute)
		l.expect("ran", l.lua(`return ran`), "P")
	})
}

func TestARemedyRepairsServersWithClientsOneAfterAnother(t *testing.T) {
	const allFail = `for n = 1, 3 do health["192.168.0." .. n .. ":80"] = false end `
	const strict = `virtual_server "10.0.0.2:80" { check = asked, real_server "192.168.0.1:80", real_server "192.168.0.2:80", real_server "192.168.0.3:80" } `
	inPanic := func(limits string) string {
		return strings.Replace(curedBy(`max = 1, grace = "30s", `+limits, ""), "check = asked,", `check = asked, policy = policy.standard { panic = "100%" },`, 1)
	}
	for _, c := range []struct {
		policy string
		want   [3]int // the number of repairs after 4, 20 and 50 seconds
	}{
		{inPanic(""), [3]int{1, 1, 2}},
		{strings.Replace(inPanic(""), "virtual_server", strict+"virtual_server", 1), [3]int{1, 1, 2}},
		{inPanic("at_once = 2,"), [3]int{2, 2, 3}},
		{inPanic("") + "cures = true", [3]int{1, 3, 3}},
		{curedBy("max = 1,", ""), [3]int{3, 3, 3}},
	} {
		withActivePolicy(t, c.policy, func(l *live) {
			l.pass(3 * time.Second)
			l.lua(allFail)
			for i, d := range []time.Duration{4 * time.Second, 16 * time.Second, 30 * time.Second} {
				l.pass(d)
				l.expect(c.policy, l.lua(`return #ran`), strconv.Itoa(c.want[i]))
			}
		})
	}
	withActivePolicy(t, strings.Replace(inPanic(""), "100%", "50%", 1), func(l *live) {
		l.pass(3 * time.Second)
		l.lua(`health["192.168.0.1:80"] = false`)
		l.pass(4 * time.Second)
		l.lua(allFail)
		l.pass(15 * time.Second)
		l.expect("the first was repaired before the panic", l.lua(`return #ran`), "1")
	})
	withActivePolicy(t, allFail+inPanic(""), func(l *live) {
		l.pass(5 * time.Second)
		l.load(allFail + inPanic(""))
		l.pass(15 * time.Second)
		l.expect("after a reload", l.lua(`return #ran`), "0")
	})
}

func TestAStandbyFunctionThatFailsForOneServerStillNamesTheOthers(t *testing.T) {
	withActivePolicy(t, `health["192.168.0.1:80"], health["192.168.0.2:80"] = false, false
db = virtual_server "10.0.0.1:80" { check = asked, real_server "192.168.0.1:80", real_server "192.168.0.2:80", real_server "192.168.0.3:80",
  policy = policy.primary { standby = function(rs) return assert(rs.ip == "192.168.0.2", "refused") end } }`, func(l *live) {
		l.pass(10 * time.Second)
		l.expect("failed", l.lua(`return db.servers[1].failed, db.servers[2].failed`), "true false")
	})
}

func TestARemedyAsksItsConditionAgain(t *testing.T) {
	withActivePolicy(t, "allowed = false "+curedBy(`max = 1, only_if = function() return allowed end,`, `error("no route", 0)`), func(l *live) {
		l.pass(3 * time.Second)
		l.lua(`health["192.168.0.1:80"] = false`)
		l.pass(5 * time.Minute)
		l.lua(`allowed = true`)
		l.pass(10 * time.Second)
		l.expect("history", l.history("192.168.0.1"), "remedy_skipped: the remedy's only_if does not apply to it\nremedy: attempt 1 of 1\nremedy_failed: policy.lua:7: no route")
	})
}

func TestAServerGetsTimeToStart(t *testing.T) {
	const server = "192.168.0.4:80"
	for name, begin := range map[string]func(*live){
		"added": func(l *live) { l.order(engine.Order{Do: engine.DoAdd, Server: server}) },
		"declared": func(l *live) {
			l.load(`health["` + server + `"] = false ` + strings.Replace(curedBy("", ""), "asked,", `asked, real_server "`+server+`",`, 1))
		},
		"resumed": func(l *live) {
			l.order(engine.Order{Do: engine.DoAdd, Server: server})
			l.order(engine.Order{Do: engine.DoMaintenance, Server: server})
			l.pass(5 * time.Minute)
			l.order(engine.Order{Do: engine.DoResume, Server: server})
		},
	} {
		withActivePolicy(t, curedBy("", ""), func(l *live) {
			l.pass(3 * time.Second)
			l.lua(`health["` + server + `"] = false`)
			begin(l)
			l.pass(55 * time.Second)
			l.expect(name+", while it starts", l.history(server), "remedy_skipped: it was just added or resumed, and gets time to start")
			l.pass(10 * time.Second)
			l.expect(name, l.lua(ran), "4@0")
		})
	}
}

func TestARemedyFindsAFailureFromBeforeItWasDeclared(t *testing.T) {
	const fails = `health["192.168.0.1:80"] = false `
	withActivePolicy(t, fails+`virtual_server "10.0.0.1:80" { check = asked, real_server "192.168.0.1:80" }`, func(l *live) {
		l.pass(10 * time.Second)
		l.load(fails + curedBy("", ""))
		l.pass(10 * time.Second)
		l.expect("ran", l.lua(ran), "1@0")
	})
}

const twoPorts = `
ran = ""
on("down", remedy { PER backoff = "10s", at_once = 2, function(ev) ran = ran .. ev.attempt end })
virtual_server "10.0.0.1:80" { check = asked, real_server "192.168.0.1:80", real_server "192.168.0.2:80" }
virtual_server "10.0.0.1:443" { check = asked, real_server "192.168.0.1:443", real_server "192.168.0.2:443" }`

func TestThePortsOfAMachineShareItsLimits(t *testing.T) {
	for per, want := range map[string]string{`per = "machine",`: "123", `per = "server",`: "112233", "": "112233"} {
		withActivePolicy(t, strings.Replace(twoPorts, "PER", per, 1), func(l *live) {
			l.pass(3 * time.Second)
			l.lua(`health["192.168.0.1:80"], health["192.168.0.1:443"] = false, false`)
			l.pass(3 * time.Minute)
			l.expect(per, l.lua(`return ran`), want)
			isLogged, isChecked := strings.Contains(l.logged.String(), "several ports of one machine"), len(l.policy.Hints()) == 1
			if isLogged != (per == "") || isChecked != (per == "") {
				t.Errorf("%s: hint in the log: %v, hints: %q", per, isLogged, l.policy.Hints())
			}
		})
	}
}

func TestEachPortOfAMachineHasItsAttemptsInTheHistoryOnce(t *testing.T) {
	policy := `health["192.168.0.1:80"] = false ` + strings.Replace(twoPorts, "PER", `per = "machine", max = 1,`, 1)
	withActivePolicy(t, policy, func(l *live) {
		l.pass(time.Minute)
		l.load(policy)
		l.pass(time.Minute)
		for _, port := range []string{"192.168.0.1:80", "192.168.0.1:443"} {
			l.expect(port, l.history(port), "remedy: attempt 1 of 1\nremedy_skipped: it has given up after 1 attempt")
		}
	})
}

func TestAMachineThatSomebodyWorksOnGetsNoRemedy(t *testing.T) {
	withActivePolicy(t, strings.Replace(twoPorts, "PER", `per = "machine", max = 1,`, 1), func(l *live) {
		l.pass(3 * time.Second)
		l.order(engine.Order{Do: engine.DoDrain, Server: "192.168.0.1:80"})
		l.lua(`health["192.168.0.1:443"] = false`)
		l.pass(2 * time.Minute)
		l.expect("history", l.history("192.168.0.1"), "remedy_skipped: 192.168.0.1:80 is on the same machine, and it is kept out by operator")
		l.order(engine.Order{Do: engine.DoResume, Server: "192.168.0.1:80"})
		l.pass(time.Minute)
		l.expect("afterwards", l.lua(`return ran`), "1")
	})
}

func TestARemedyWithRetryStartsOver(t *testing.T) {
	withActivePolicy(t, curedBy(`max = 2, within = "5m", backoff = "10s", retry = true,`, `ran[#ran] = ran[#ran] .. "#" .. ev.attempt`), func(l *live) {
		l.pass(3 * time.Second)
		l.lua(`health["192.168.0.1:80"] = false`)
		l.pass(8 * time.Minute)
		l.expect("ran", l.lua(ran), "1@0#1 1@10#2 1@310#1 1@320#2")
	})
}

func TestARemedyRunsUntilItHelpsAndThenGivesUp(t *testing.T) {
	withActivePolicy(t, curedBy(`max = 3, within = "1h", backoff = "10s",`, ""), func(l *live) {
		l.pass(3 * time.Second)
		l.lua(`health["192.168.0.1:80"] = false`)
		l.pass(10 * time.Minute)
		l.expect("ran", l.lua(ran), "1@0 1@10 1@30")
		if n := strings.Count(l.logged.String(), "remedy: run limit reached; giving up"); n != 1 {
			t.Errorf("the log says %d times that it is given up:\n%s", n, l.logged)
		}

		// It is down all the time: no further event, no further run.
		l.pass(2 * time.Hour)
		l.expect("after two hours", l.lua(ran), "1@0 1@10 1@30")
	})
}
