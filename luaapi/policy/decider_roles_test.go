package policy_test

import (
	"fmt"
	"testing"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
)

// An exclusive decision cuts off the connections of the servers that it leaves out, so that there is only one writer.
func TestADecisionIsExclusiveOnlyIfItsServersHaveACheckForThePrimary(t *testing.T) {
	for role, want := range map[model.Role]bool{model.RolePrimary: true, model.RoleReplica: false, model.NoRole: false} {
		passedCheck := model.CheckView{Role: role, Last: check.Result{Outcome: check.Pass}}
		view := &model.ServiceView{Servers: []*model.ServerView{{Checks: []model.CheckView{passedCheck}}}}

		decision, err := policy.RoleWatcher{}.Decide(t.Context(), view)

		if err != nil {
			t.Fatal(err)
		}
		if decision.Exclusive != want {
			t.Errorf("role %v: Exclusive is %v, want %v", role, decision.Exclusive, want)
		}
	}
}

func TestTheRoleThatACheckRequires(t *testing.T) {
	const template = `virtual_server "10.0.0.1:5432" { real_server "192.168.0.1:5432", check = check.%s }`
	for check, want := range map[string]model.Role{
		`postgresql { query = "SELECT NOT pg_is_in_recovery()" }`:                 model.RolePrimary,
		`postgresql { query = "SELECT NOT pg_is_in_recovery()", expect = false }`: model.NoRole,
		`postgresql { role = "primary" }`:                                         model.RolePrimary,
		`postgresql { role = "master" }`:                                          model.RolePrimary,
		`postgresql { role = "replica" }`:                                         model.RoleReplica,
		`redis { role = "primary" }`:                                              model.RolePrimary,
		`redis { role = "master" }`:                                               model.RolePrimary,
		`redis {}`:                                                                model.NoRole,
	} {
		policy := policytest.Load(t, "policy.lua", fmt.Sprintf(template, check), policy.Options{})

		if got := policy.Config().Services[0].Servers[0].Checks[0].Role; got != want {
			t.Errorf("%s: got the role %v, want %v", check, got, want)
		}
	}
}
