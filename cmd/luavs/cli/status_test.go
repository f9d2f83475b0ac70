package cli

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"luavs/cmd/luavs/terminal"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status"
)

func problemOfPolicy(policy string, name problem.Name, evidence string) problem.Problem {
	p := problem.New(name, evidence)
	p.Policy = policy
	return p
}

func TestStatusForAPerson(t *testing.T) {
	now := time.Date(2026, 5, 1, 12, 0, 0, 0, time.UTC)
	member := status.MemberStatus{Addr: "192.168.0.1:80", Forward: "nat", Weight: 1}
	many := make([]status.MemberStatus, 107)
	for i := range many {
		many[i] = member
	}
	var b strings.Builder
	open := []problem.Problem{
		problem.New(problem.PolicyRejected, "a.lua:1: oops").About("a.lua"),
		problemOfPolicy("web.lua", problem.ChecksLate, "checks start 3s late"),
		problemOfPolicy("web.lua", problem.PolicyRestarted, "2 times in a row, most recently because of a memory limit"),
	}
	printStatus(&page{out: &b}, status.Status{Open: open, Policies: []status.PolicyStatus{{
		Name: "web.lua", Since: now.Add(-3*time.Hour - 12*time.Minute), Stats: model.PolicyStats{LateP99: 175},
		Usage: &model.Usage{
			MemoryBytes: 25<<20 + 1, MemoryLimitBytes: 32 << 20, MemoryHint: "nearly full", CPUSeconds: 75.3,
			Tasks: 3, TasksLimit: 50, Sockets: 2, SocketsLimit: 60,
		},
		Services: []status.ServiceStatus{
			{
				Name: "web", Service: "tcp 10.0.0.1:80", Scheduler: "wrr", Settled: true,
				Open:    problem.If(problem.DecisionProblem, "web.lua:3: \x1b[31mred\n"+strings.Repeat("x", 2000)),
				Members: []status.MemberStatus{member},
				Servers: []status.ServerStatus{
					{Name: "192.168.0.1:80", Addr: "192.168.0.1:80", Weight: 10, Serves: 5, State: model.StateUp, Since: now.Add(-41 * time.Second), Reason: "status 200"},
					{Name: "web2", Addr: "192.168.0.2:80", Weight: 3, Serves: 3, State: model.StateDown, Since: now.Add(-90 * time.Second), Reason: "connection refused"},
				},
			},
			{Name: "tcp 10.0.0.2:80", Service: "tcp 10.0.0.2:80", Scheduler: "wlc", Sources: []status.SourceStatus{
				{Source: "file /etc/web.yaml", Servers: 3}, {Source: "dns web.example.org A", Problem: "no answer"},
			}},
			{Name: "tcp 10.0.0.3:80", Service: "tcp 10.0.0.3:80", Scheduler: "wlc", Settled: true, Quorum: model.QuorumLost, Members: many},
		},
	}}}, now, countManyMembers)
	want := `NOT APPLIED a.lua:1: oops
  (policy-rejected) Fix the file, and verify it with luavs check.
policy web.lua, active for 3h12m, checks start up to 175 ms late (99th percentile)
  Lua: 26/32 MB, 3/50 tasks, 2/60 sockets, 1m15s of CPU time
  HINT nearly full
  PROBLEM checks start 3s late
    (checks-late) Raise at_once in probes, or use longer intervals.
  RESTARTED 2 times in a row, most recently because of a memory limit
    (policy-restarted) Keep less in the largest variables, or raise memory in limits. A reload clears this problem.

tcp 10.0.0.3:80 wlc, too few servers up
  in rotation: 107 servers (--all lists them)
  SERVER  STATE  FOR  WEIGHT  ACTIVE  INACTIVE  REASON

tcp 10.0.0.1:80 wrr "web"
  PROBLEM web.lua:3: .[31mred ` + strings.Repeat("x", terminal.MaxLine-len("web.lua:3: .[31mred ...")) + `...
    (decision-problem) This clears when its policy function no longer reports it.
  in rotation: 192.168.0.1:80 nat weight 1
  SERVER               STATE  FOR    WEIGHT             ACTIVE  INACTIVE  REASON
  192.168.0.1:80       up     41s    5 (configured 10)  0       0         status 200
  web2 192.168.0.2:80  down   1m30s  3                  0       0         connection refused

tcp 10.0.0.2:80 wlc, waiting for first check results
  PROBLEM dns web.example.org A: no answer
    (source-failed) Check that the source is reachable and that its entries are valid.
  no servers in rotation
  SERVER  STATE  FOR  WEIGHT  ACTIVE  INACTIVE  REASON
`
	if diff := cmp.Diff(want, b.String()); diff != "" {
		t.Errorf("status (-want +got):\n%s", diff)
	}
}
