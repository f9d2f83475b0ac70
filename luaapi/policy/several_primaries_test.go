package policy_test

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/internal/testkit/policytest"
	"luavs/ipvs"
	"luavs/luaapi/policy"
)

// severalPrimaries has the beginning of the problem for a number of primaries, whose names are db1, db2 and so on.
var severalPrimaries = map[int]string{
	2:  "db1 and db2 claim the primary role",
	3:  "db1 and db2 and db3 claim the primary role",
	4:  "db1, db2 and others claim the primary role",
	20: "db1, db2 and others claim the primary role",
}

func TestRoleChecksNameOnlyAFewOfManyPrimaries(t *testing.T) {
	passedCheck := model.CheckView{Role: model.RolePrimary}
	passedCheck.Last.Outcome = check.Pass
	watcher := policy.RoleWatcher{}
	for count, want := range severalPrimaries {
		view := &model.ServiceView{}
		for i := 1; i <= count; i++ {
			server := &model.ServerView{Name: fmt.Sprint("db", i), Checks: []model.CheckView{passedCheck}}
			server.State = model.StateUp
			server.Destination = ipvs.Destination{Addr: netip.MustParseAddrPort(fmt.Sprintf("192.168.0.%d:80", i)), Weight: 1}
			view.Servers = append(view.Servers, server)
		}

		decision, err := watcher.Decide(t.Context(), view)
		if err != nil {
			t.Fatal(err)
		}

		if len(decision.Primaries) != count {
			t.Errorf("got the primaries %v, want %d", decision.Primaries, count)
		}
		if !strings.HasPrefix(decision.Problem, want) {
			t.Errorf("got the problem %q, want it to begin with %q", decision.Problem, want)
		}
	}
}

func TestPolicyPrimaryNamesOnlyAFewOfManyPrimaries(t *testing.T) {
	const policy = `
local fields = { check = asked, policy = policy.primary {} }
for i = 1, %d do fields[i] = real_server("192.168.0." .. i .. ":80") { name = "db" .. i } end
web = virtual_server "10.0.0.1:80" (fields)`
	for count, want := range severalPrimaries {
		policytest.WithActivePolicy(t, fmt.Sprintf(policy, count), func(l *policytest.Live) {
			l.Advance(3 * time.Second)

			problem := l.Lua(`return web.problem`)

			if !strings.Contains(problem, want) {
				l.Errorf("got the problem %q, want it to contain %q", problem, want)
			}
		})
	}
}

// With roles = false, a database check that lacks its role would let writes go to a replica.
func TestPolicyPrimaryAdvisesTheRoleThatACheckLacks(t *testing.T) {
	const (
		source = `virtual_server "10.0.0.1:80" { check = %s, policy = policy.primary {},
			real_server "192.168.0.1:80", real_server "192.168.0.2:80" }`
		noRoles = "set roles = false"
	)
	for check, want := range map[string]string{
		`check.redis {}`:                               `role = "primary" in check.redis`,
		`check.patroni {}`:                             `role = "primary" in check.patroni`,
		`check.postgresql { role = "any" }`:            `role = "primary" in check.postgresql`,
		`{ check.tcp {}, check.mysql { user = "u" } }`: `role = "primary" in check.mysql`,

		`check.tcp {}`: noRoles,
		`{ check.postgresql {}, check.patroni { role = "primary" } }`: noRoles,
	} {
		service := policytest.Load(t, "policy.lua", fmt.Sprintf(source, check), policy.Options{}).Config().Services[0]
		view := &model.ServiceView{Spec: service.Spec}
		for _, declared := range service.Servers {
			server := &model.ServerView{Name: declared.Name, Destination: declared.Destination, Configured: 1}
			server.State, server.Health = model.StateUp, model.StateUp
			view.Servers = append(view.Servers, server)
		}

		decision, err := service.Decider.Decide(t.Context(), view)

		advisesBoth := want != noRoles && strings.Contains(decision.Problem, noRoles)
		if err != nil || !strings.Contains(decision.Problem, want) || advisesBoth {
			t.Errorf("%s: got the problem %q and the error %v, want only the advice %s", check, decision.Problem, err, want)
		}
	}
}
