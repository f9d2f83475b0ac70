//go:build !race || extended

package luaapi

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"luavs/engine"
)

// replicaSet returns a policy with the servers a, b and c. Their checks return what the table found has for them.
func replicaSet(fields string) string {
	return `found = { a = true, b = "standby", c = "standby" }
db = virtual_server "10.0.0.1:80" { ` + fields + `,
  check = check.lua { every = "1s", rise = 1, fall = 3, function(rs) return found[rs.name], "as found" end },
  real_server "192.168.0.1:80" { name = "a" }, real_server "192.168.0.2:80" { name = "b" }, real_server "192.168.0.3:80" { name = "c" } }
ran = ""
on("down", remedy { max = 1, function(ev) ran = ran .. ev.server.name end })
`
}

func TestAReplicaThatHasLostItsPrimaryIsNeverRepaired(t *testing.T) {
	for _, result := range []string{"orphan", "orphaned standby"} {
		for primary, repaired := range map[string]string{"false": "a", "true": ""} {
			withActivePolicy(t, replicaSet(`policy = policy.primary {}`), func(l *live) {
				l.pass(10 * time.Second)
				l.lua(fmt.Sprintf(`found = { a = %s, b = %q, c = %[2]q }`, primary, result))
				l.pass(10 * time.Minute)
				l.expect(result, l.lua(`return ran`), repaired)
				l.expect("state, failed, standby", l.lua(`local b = db.servers[2] return b.state, b.failed, b.standby`), "down false false")
				l.expectIn("the operator still learns of it", l.logged.String(), `level=WARN msg="server down" policy=policy.lua service="tcp 10.0.0.1:80" server=b`)
			})
		}
	}
}

func TestACrashedPrimaryIsRepairedAlthoughItIsAStandbyForReads(t *testing.T) {
	withActivePolicy(t, replicaSet(`policy = policy.primary {}`)+`
virtual_server "10.0.0.2:80" { real_server "192.168.0.1:80" { name = "a" },
  check = check.lua { every = "1s", fall = 9, function() return found.a and "standby", "as found", "refused" end } }`, func(l *live) {
		l.pass(10 * time.Second)
		l.lua(`found = { a = false, b = "orphaned standby", c = "orphaned standby" }`)
		l.pass(6 * time.Second)
		l.expect("repaired", l.lua(`return ran`), "a")
	})
}

func TestAStandbyNeedsFallResultsToFail(t *testing.T) {
	const standby, orphan, failed = "true false", "false false", "false true"
	for results, want := range map[string]string{
		`false, false`:                          standby,
		`false, false, false`:                   failed,
		`false, false, "standby", false, false`: standby,
		`false, "error", false`:                 standby,
		`false, "error", false, false`:          failed,
		`"orphan", "orphan"`:                    standby,
		`"orphan", "orphan", "orphan"`:          orphan,
		`"orphan", "orphan", "orphan", false`:   orphan,
		`false, false, false, "orphan"`:         orphan,
		`false, false, false, "standby"`:        standby,
	} {
		// After the last result, the check has errors, which change nothing.
		withActivePolicy(t, `local results = { "standby", `+results+` }
db = virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80",
  check = check.lua { every = "1s", fall = 3, function()
    if #results > 0 then return table.remove(results, 1), "as listed" end
  end } }`, func(l *live) {
			l.pass(10 * time.Second)
			l.expect(results, l.lua(`return db.servers[1].standby, db.servers[1].failed`), want)
		})
	}
}

func TestFailingOpenAdmitsNoStandby(t *testing.T) {
	const a, b = "192.168.0.1:80*1", "192.168.0.2:80*1"
	for _, guard := range []string{`panic = "50%"`, `max_ejection = "34%"`, `minimum_up = 2`} {
		policy := replicaSet(`policy = policy.standard { ` + guard + ` }`)
		withActivePolicy(t, policy, func(l *live) {
			l.pass(10 * time.Second)
			l.expect(guard, l.members(shop), a)
			l.load(strings.Replace(policy, `return found[rs.name], "as found"`, `return false, "wrong password"`, 1))
			l.pass(10 * time.Second)
			if got := l.members(shop); got != a && got != "" {
				t.Errorf("%s: %s are in rotation while all checks fail", guard, got)
			}
			l.load(policy + `found = { a = "orphaned standby", b = true, c = false }`)
			l.pass(10 * time.Second)
			l.expect(guard+", after a switchover", l.members(shop), b)
		})
	}
}

func TestFailingOpenKeepsReplicasThatAreWanted(t *testing.T) {
	withActivePolicy(t, replicaSet(`policy = policy.standard { panic = "50%" }`)+`found = { a = "standby", b = "orphan", c = "orphan" }`, func(l *live) {
		l.pass(10 * time.Second)
		l.expect("stale reads", l.members(shop), "192.168.0.2:80*1 192.168.0.3:80*1")
	})
}

func TestADrainEndsWhenItsServerLosesThePrimaryRole(t *testing.T) {
	for _, c := range []struct {
		policy, found string
		isCutOff      bool
	}{
		{`policy.primary {}`, `a = "standby", b = true`, true},
		{`policy.primary {}`, `a = false, b = true`, true},
		{`policy.standard {}`, `a = "standby", b = true`, true},
		{`policy.standard {}`, `a = "orphaned standby", b = "standby"`, true},
		{`policy.primary {}`, `a = true, b = true`, false},
		{`policy.primary {}`, `a = false, b = "standby"`, false},
		{`policy.standard {}`, `a = false, b = true`, false},
		{`policy.haproxy {}`, `a = false, b = true`, false},
	} {
		withActivePolicy(t, replicaSet("policy = "+c.policy), func(l *live) {
			l.pass(5 * time.Second)
			l.connect("192.168.0.1:80", 1)
			l.order(engine.Order{Do: engine.DoDrain, Server: "a"})
			l.pass(5 * time.Second)
			l.lua(`found = { c = "standby", ` + c.found + ` }`)
			l.pass(5 * time.Second)
			l.expect(c.policy+" with "+c.found, l.lua(`return db.servers[1].drained`), fmt.Sprint(c.isCutOff))
		})
	}
}
