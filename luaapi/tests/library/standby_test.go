package library_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"luavs/engine/control/request"
	"luavs/internal/testkit/policytest"
	"luavs/internal/testkit/servertest"
)

// Besides true and false, the check of a replicated database can return these results. With each of them the server is
// down for the virtual server, but has not failed, so a remedy (a repair function) leaves it alone:
//
//	"standby"           it is healthy, but has the wrong role, such as a replica where the primary is wanted
//	"orphan"            it has the right role, but is a replica that has lost its primary
//	"orphaned standby"  it has the wrong role, and has lost its primary

// replicaSetPolicy returns a policy with the given policy function and the servers a, b and c. Their checks return what
// the global results has for them. At first a is the primary. A remedy records the servers' names in the list repairs.
func replicaSetPolicy(policyFunction string) string {
	return `
results, reason = { a = true, b = "standby", c = "standby" }, "as set by the test"
db = virtual_server "10.0.0.1:80" {
  policy = ` + policyFunction + `,
  check = check.lua { every = "1s", rise = 1, fall = 3, function(rs) return results[rs.name], reason end },
  real_server "192.168.0.1:80" { name = "a" },
  real_server "192.168.0.2:80" { name = "b" },
  real_server "192.168.0.3:80" { name = "c" },
}
repairs = {}
on("down", remedy { max = 1, function(ev) repairs[#repairs + 1] = ev.server.name end })
`
}

// describeStandby is Lua code that returns the fields standby and failed of the server in the variable rs.
const describeStandby = ` return "standby=" .. tostring(rs.standby), "failed=" .. tostring(rs.failed)`

func TestAReplicaThatHasLostItsPrimaryIsReportedButNeverRepaired(t *testing.T) {
	servertest.Slow(t)
	const downWarning = `level=WARN msg="server down" policy=policy.lua service="tcp 10.0.0.1:80" server=b`
	tests := []struct{ results, wantRepairs string }{
		{`a = false, b = "orphan", c = "orphan"`, "a"},
		{`a = true, b = "orphan", c = "orphan"`, ""},
		{`a = false, b = "orphaned standby", c = "orphaned standby"`, "a"},
		{`a = true, b = "orphaned standby", c = "orphaned standby"`, ""},
	}
	for _, tt := range tests {
		t.Run(tt.results, func(t *testing.T) {
			policytest.WithActivePolicy(t, replicaSetPolicy(`policy.primary {}`), func(l *policytest.Live) {
				l.Advance(10 * time.Second)

				// A remedy spares a failed replica for a minute after its primary returns, so wait well beyond that.
				l.RunLua(`results = { ` + tt.results + ` }`)
				l.Advance(4 * time.Minute)

				expectRepairs(l, "at the end", tt.wantRepairs)
				l.ExpectLua("state of b", `return db.servers[2].state`, "down")
				l.ExpectLua("b", `local rs = db.servers[2]`+describeStandby, "standby=false failed=false")
				l.ExpectIn("log", l.Logged.String(), downWarning)
			})
		})
	}
}

// For the virtual server that takes reads, the primary has the wrong role. The check there has a high fall, so it
// still counts the crashed primary as a standby.
func TestACrashedPrimaryIsRepairedAlthoughItIsAStandbyForReads(t *testing.T) {
	const reads = `
virtual_server "10.0.0.2:80" {
  real_server "192.168.0.1:80" { name = "a" },
  check = check.lua { every = "1s", fall = 9, function() return results.a and "standby", reason, "refused" end },
}`
	policytest.WithActivePolicy(t, replicaSetPolicy(`policy.primary {}`)+reads, func(l *policytest.Live) {
		l.Advance(10 * time.Second)

		l.RunLua(`results = { a = false, b = "orphaned standby", c = "orphaned standby" }`)
		l.Advance(6 * time.Second)

		expectRepairs(l, "before the check for reads has failed", "a")
	})
}

func TestAStandbyGetsWorseOnlyAfterFallResults(t *testing.T) {
	// After its last result the check returns nothing. That is an error of the check, which changes no state.
	const template = `
local results = { "standby", %s }
db = virtual_server "10.0.0.1:80" {
  real_server "192.168.0.1:80",
  check = check.lua { every = "1s", fall = 3, function()
    if #results > 0 then return table.remove(results, 1), "as listed" end
  end },
}`
	const (
		standby = "standby=true failed=false"
		orphan  = "standby=false failed=false"
		failed  = "standby=false failed=true"
	)
	tests := map[string]string{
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
	}
	for results, want := range tests {
		t.Run(results, func(t *testing.T) {
			policytest.WithActivePolicy(t, fmt.Sprintf(template, results), func(l *policytest.Live) {
				l.Advance(10 * time.Second)

				l.ExpectLua("the server", `local rs = db.servers[1]`+describeStandby, want)
			})
		})
	}
}

// These options fail open: they keep servers in rotation although their checks fail. A standby must never be among
// them, because it would get writes.
func TestFailingOpenAdmitsNoStandby(t *testing.T) {
	const (
		onlyA = "192.168.0.1:80*1"
		onlyB = "192.168.0.2:80*1"
	)
	for _, option := range []string{`panic = "50%"`, `max_ejection = "34%"`, `minimum_up = 2`} {
		t.Run(option, func(t *testing.T) {
			policy := replicaSetPolicy(`policy.standard { ` + option + ` }`)
			policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
				l.Advance(10 * time.Second)
				l.ExpectMembers("at first", onlyA)

				// Now no check reveals a role, so only the former primary may be in rotation.
				l.Load(strings.Replace(policy, `return results[rs.name], reason`, `return false, "wrong password"`, 1))
				l.Advance(10 * time.Second)
				others := strings.TrimPrefix(l.Members(policytest.Service), onlyA)
				l.Expect("members other than a while all checks fail", others, "")

				l.Load(policy + `results = { a = "orphaned standby", b = true, c = false }`)
				l.Advance(10 * time.Second)
				l.ExpectMembers("after a switchover", onlyB)
			})
		})
	}
}

// On a virtual server for reads, stale data is better than no service.
func TestFailingOpenAdmitsOrphansWithTheRightRole(t *testing.T) {
	policy := replicaSetPolicy(`policy.standard { panic = "50%" }`)
	src := policy + `results = { a = "standby", b = "orphan", c = "orphan" }`
	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		l.Advance(10 * time.Second)

		l.ExpectMembers("in panic mode", "192.168.0.2:80*1 192.168.0.3:80*1")
	})
}

// A draining server normally keeps its connections. Those of a former primary must be cut off, or their clients would
// continue to write to it.
func TestADrainIsCutShortWhenItsServerLosesThePrimaryRole(t *testing.T) {
	tests := []struct {
		policyFunction, results string
		wantCutOff              bool
	}{
		{`policy.primary {}`, `a = "standby", b = true`, true},
		{`policy.primary {}`, `a = false, b = true`, true},
		{`policy.standard {}`, `a = "standby", b = true`, true},
		{`policy.standard {}`, `a = "orphaned standby", b = "standby"`, true},
		{`policy.primary {}`, `a = true, b = true`, false},
		{`policy.primary {}`, `a = false, b = "standby"`, false},
		{`policy.standard {}`, `a = false, b = true`, false},
		{`policy.haproxy {}`, `a = false, b = true`, false},
	}
	for _, tt := range tests {
		t.Run(tt.policyFunction+" with "+tt.results, func(t *testing.T) {
			policytest.WithActivePolicy(t, replicaSetPolicy(tt.policyFunction), func(l *policytest.Live) {
				l.Advance(5 * time.Second)
				const openConnections = 1
				l.SetConnections("192.168.0.1:80", openConnections)
				l.Order(request.Command{Do: request.DoDrain, Server: "a"})
				l.Advance(5 * time.Second)

				l.RunLua(`results = { c = "standby", ` + tt.results + ` }`)
				l.Advance(5 * time.Second)

				l.ExpectLua("a is drained", `return db.servers[1].drained`, fmt.Sprint(tt.wantCutOff))
			})
		})
	}
}
