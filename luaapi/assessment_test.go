package luaapi

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"luavs/engine"
	"luavs/engine/outlook"
)

func TestLuaAndTheStatusHaveTheSameAssessment(t *testing.T) {
	const policy = `
		failed_in_decision = false
		web = virtual_server "10.0.0.1:80" {
			check = check.lua { every = "1s", rise = 3, fall = 1, ask },
			policy = function(vs)
				failed_in_decision = vs.servers[2].failed
				return { vs:up()[1] }
			end,
			real_server "192.168.0.1:80", real_server "192.168.0.2:80",
		}
		function how(rs) return (rs.serving and "serving" or "") .. (rs.failed and "failed" or "") .. (rs.standby and "standby" or "") end`
	withActivePolicy(t, policy, func(l *live) {
		for _, step := range []struct{ second, want string }{
			{`true`, "standby"}, // the policy needs only the first
			{`"standby"`, "standby"},
			{`false`, "failed"}, // it was down already
			{`"standby"`, "standby"},
			{`true`, "standby"}, // promoted, but not yet up
		} {
			l.lua(`health["192.168.0.2:80"] = ` + step.second)
			l.pass(1500 * time.Millisecond)
			l.expect("with "+step.second, l.lua(`return how(web.servers[1]), how(web.servers[2])`), "serving "+step.want)
			l.expect("the policy function saw", l.lua(`return failed_in_decision`), fmt.Sprint(step.want == "failed"))
			status, err := l.engine.Status(l.Context())
			if err != nil {
				l.Fatal(err)
			}
			first, second := status.Policies[0].Services[0].Servers[0], status.Policies[0].Services[0].Servers[1]
			if !first.Serving || second.Serving || second.Failed != (step.want == "failed") || second.Standby != (step.want == "standby") {
				l.Errorf("the check returns %s: the status has %+v and %+v", step.second, first, second)
			}
		}
	})
}

func TestAStandbyIsLoggedAsAWarningOnlyWhenItFails(t *testing.T) {
	const policy = `virtual_server "10.0.0.1:80" { check = asked, real_server "192.168.0.1:80", real_server "192.168.0.2:80" }`
	serverDown := regexp.MustCompile(`level=(\w+) msg="server down".*?( standby=true)?\n`)
	withActivePolicy(t, policy, func(l *live) {
		for _, result := range []string{`"standby"`, `false`, `"standby"`, `true`, `false`} {
			l.lua(`health["192.168.0.2:80"] = ` + result)
			l.pass(5 * time.Second)
		}
		var got []string
		for _, line := range serverDown.FindAllStringSubmatch(l.logged.String(), -1) {
			got = append(got, line[1]+line[2])
		}
		l.expect("the lines", strings.Join(got, ", "), "INFO standby=true, WARN, INFO standby=true, WARN")
	})
}

func TestAMonitorWarnsIfItHasOnlyStandbys(t *testing.T) {
	const policy = `monitor "db" { check = asked, real_server "192.168.0.1:80", real_server "192.168.0.2:80" }`
	withActivePolicy(t, policy, func(l *live) {
		for i, want := range []outlook.Condition{outlook.Well, outlook.Warn} {
			l.lua(fmt.Sprintf(`health["192.168.0.%d:80"] = "standby"`, i+1))
			l.pass(2 * time.Second)
			status, err := l.engine.Status(l.Context())
			if err != nil {
				l.Fatal(err)
			}
			if row := outlook.RowOf("", &status.Policies[0].Services[0]); row.Condition != want {
				l.Errorf("%d of 2 are standbys: got %+v, want %s", i+1, row, want)
			}
		}
	})
}

func TestAPolicyFunctionReadsOtherServicesInAPlan(t *testing.T) {
	const policy = `
		local db
		virtual_server "10.0.0.1:80" {
			real_server "192.168.0.1:80",
			policy = function(vs) return db.servers[1].serving and vs:up() or {} end,
		}
		db = monitor "db" { real_server "192.168.0.9:5432" }`
	steps, err := engine.Preview(t.Context(), load(t, "policy.lua", policy, Options{}).Config(), nil, false)
	if err != nil || len(steps) != 2 {
		t.Errorf("got %v, %v; want the service with its server", steps, err)
	}
}
