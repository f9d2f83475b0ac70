package library_test

import (
	"fmt"
	"testing"
	"time"

	"luavs/internal/testkit/policytest"
)

func TestANewRoleMakesTheOtherServersBeCheckedOnce(t *testing.T) {
	const policy = `
primary, runs = "a", 0
virtual_server "10.0.0.1:80" {
  policy = policy.primary {},
  check = check.lua { every = "1m", function(rs)
    runs = runs + 1
    return rs.name == primary or "standby"
  end },
  real_server "192.168.0.1:80" { name = "a" }, real_server "192.168.0.2:80" { name = "b" },
}`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(5 * time.Minute)
		for _, next := range []struct{ name, members string }{{"b", "192.168.0.2:80*1"}, {"a", "192.168.0.1:80*1"}} {
			l.RunLua(fmt.Sprintf("primary, runs = %q, 0", next.name))
			for l.Lua("return runs") == "0" {
				l.Advance(time.Second)
			}
			l.Advance(time.Second)
			l.Expect("members after the first result", l.Members(policytest.Service), next.members)
			l.ExpectLua("runs of the switchover", "return runs", "2")

			l.Advance(10 * time.Minute)
			l.ExpectLua("runs ten intervals later", "return runs", "22")
		}
	})
}

func TestAStandbyDoesNotTakeOverFromAPrimaryWhoseAgentHasFailed(t *testing.T) {
	const policy = `
state = false
virtual_server "10.0.0.1:80" {
  policy = policy.primary {},
  check = check.lua { function(rs) return rs.ip == "192.168.0.1" or "standby" end },
  servers_from = source.lua { every = "1s", function()
    return { { "192.168.0.1:80", state = state or nil, failing = true, doubt = "agent" }, "192.168.0.2:80" }
  end },
}
downs = 0
on("down", function() downs = downs + 1 end)`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(time.Minute)

		l.RunLua(`state, downs = "drain", 0`)
		l.Advance(time.Minute)

		l.Expect("members", l.Members(policytest.Service), "192.168.0.1:80*1")
		l.ExpectLua("down events", "return downs", "0")
	})
}
