package language_test

import (
	"fmt"
	"regexp"
	"slices"
	"testing"
	"time"

	"luavs/engine/control"
	"luavs/engine/status/assess"
	"luavs/engine/status/summary"
	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
)

// The engine assesses whether a server is serving clients, has failed, or is a healthy standby without clients.
//
// WithActivePolicy gives each policy the check function "ask", and a check "asked" that runs it every second. The
// function returns the entry of the Lua table "health" for the server's address, or true if there is none.

func TestLuaAndTheStatusHaveTheSameAssessment(t *testing.T) {
	const src = `
		failed_in_decision = false
		web = virtual_server "10.0.0.1:80" {
			check = check.lua { every = "1s", rise = 3, fall = 1, ask },
			policy = function(vs)
				failed_in_decision = vs.servers[2].failed
				return { vs:up()[1] }
			end,
			real_server "192.168.0.1:80",
			real_server "192.168.0.2:80",
		}
		function assess(rs)
			return (rs.serving and "serving" or "") ..
				(rs.failed and "failed" or "") ..
				(rs.standby and "standby" or "")
		end`
	// Each step sets the check result of the second server, and starts from the state that the previous step left.
	steps := []struct{ name, result, want string }{
		{"up, but not selected by the policy", `true`, "standby"},
		{"reported as a standby", `"standby"`, "standby"},
		{"failed while already down", `false`, "failed"},
		{"a standby again", `"standby"`, "standby"},
		{"promoted, but with too few passes to be up", `true`, "standby"},
	}

	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		for _, step := range steps {
			l.RunLua(`health["192.168.0.2:80"] = ` + step.result)
			l.Advance(1500 * time.Millisecond)

			wantFailed := step.want == "failed"
			l.ExpectLua(step.name+": first server", `return assess(web.servers[1])`, "serving")
			l.ExpectLua(step.name+": second server", `return assess(web.servers[2])`, step.want)
			l.ExpectLua(step.name+": in the policy function", `return failed_in_decision`, fmt.Sprint(wantFailed))

			servers := l.PolicyStatus().Services[0].Servers
			first, second := servers[0], servers[1]
			if !first.Serving {
				l.Errorf("%s: the status has %+v, want the first server to be serving", step.name, first)
			}
			if second.Serving {
				l.Errorf("%s: the status has %+v, want the second server not to be serving", step.name, second)
			}
			if second.Failed != wantFailed {
				l.Errorf("%s: the status has Failed = %v, want %v", step.name, second.Failed, wantFailed)
			}
			if want := step.want == "standby"; second.Standby != want {
				l.Errorf("%s: the status has Standby = %v, want %v", step.name, second.Standby, want)
			}
		}
	})
}

func TestAStandbyIsLoggedAsAWarningOnlyWhenItFails(t *testing.T) {
	const src = `
		virtual_server "10.0.0.1:80" { check = asked, real_server "192.168.0.1:80", real_server "192.168.0.2:80" }`
	serverDown := regexp.MustCompile(`level=(\w+) msg="server down".*?( standby=true)?\n`)

	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		for _, result := range []string{`"standby"`, `false`, `"standby"`, `true`, `false`} {
			l.RunLua(`health["192.168.0.2:80"] = ` + result)
			l.Advance(5 * time.Second)
		}

		var got []string
		for _, match := range serverDown.FindAllStringSubmatch(l.Logged.String(), -1) {
			level, standby := match[1], match[2]
			got = append(got, level+standby)
		}
		want := []string{"INFO standby=true", "WARN", "INFO standby=true", "WARN"}
		if !slices.Equal(got, want) {
			l.Errorf(`"server down" was logged as %q, want %q`, got, want)
		}
	})
}

func TestAMonitorWarnsIfItHasOnlyStandbys(t *testing.T) {
	const src = `monitor "db" { check = asked, real_server "192.168.0.1:80", real_server "192.168.0.2:80" }`

	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		expectCondition := func(when string, want assess.Condition) {
			l.Helper()
			row := summary.OfService("", &l.PolicyStatus().Services[0])
			if row.Condition != want {
				l.Errorf("%s: got %+v, want the condition %s", when, row, want)
			}
		}

		l.RunLua(`health["192.168.0.1:80"] = "standby"`)
		l.Advance(2 * time.Second)
		expectCondition("with one standby", assess.Well)

		l.RunLua(`health["192.168.0.2:80"] = "standby"`)
		l.Advance(2 * time.Second)
		expectCondition("with only standbys", assess.Warn)
	})
}

func TestAPolicyFunctionReadsOtherServicesInAPlan(t *testing.T) {
	const src = `
		local db
		virtual_server "10.0.0.1:80" {
			real_server "192.168.0.1:80",
			policy = function(vs) return db.servers[1].serving and vs:up() or {} end,
		}
		db = monitor "db" { real_server "192.168.0.9:5432" }`
	config := policytest.Load(t, "policy.lua", src, policy.Options{}).Config()

	steps, err := control.Previewer{}.Preview(t.Context(), config, nil)

	if err != nil {
		t.Fatal(err)
	}
	if len(steps) != 2 {
		t.Errorf("got the steps %v, want one for the virtual server and one for its server", steps)
	}
}
