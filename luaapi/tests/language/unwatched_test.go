package language_test

import (
	"fmt"
	"testing"
	"time"

	"luavs/internal/testkit/policytest"
)

// readingPolicy returns a policy whose function read evaluates an expression, and whose function decide calls read.
func readingPolicy(expression, policy string) string {
	return fmt.Sprintf(`other = virtual_server "10.0.0.2:80" { real_server "192.168.1.1:80" }
		db = monitor "db" { check = asked, real_server "192.168.2.1:80" }
		local function value(rs) return %s end
		local function read(rs) value(rs) end
		local function decide(vs) read(vs.servers[1]) return vs:up() end
		`, expression) + policytest.CanaryWeb(policy)
}

// expectUnwatched expects the status to say that the policy function reads a value, or nothing if that is empty.
func expectUnwatched(l *policytest.Live, value string) {
	l.Helper()
	l.Advance(10 * time.Second)
	l.ExpectLogged("policy function failed", 0)
	hints := ""
	for _, s := range l.PolicyStatus().Services {
		hints += s.Hint
	}
	if value == "" {
		l.ExpectNotIn("hints", hints, "policy function")
	} else {
		l.ExpectIn("hints", hints, "the policy function reads "+value)
	}
}

// A policy function gets a hint if it reads a value whose changes do not call it, and nothing else calls it either.
func TestAPolicyFunctionThatNeedsEveryGetsAHint(t *testing.T) {
	unwatchedIn := map[string]string{
		"rs.active_connections":                           "active_connections",
		"rs.inactive_connections":                         "inactive_connections",
		"rs.stats.connection_rate":                        "stats",
		"web.stats":                                       "stats",
		"rs.checks[1].streak":                             "streak",
		"rs.checks[1].took":                               "took",
		"rs.checks[1].outcome":                            "outcome",
		"rs.checks[1].cause":                              "cause",
		"rs.checks[1].busy":                               "busy",
		"rs.checks[1].runs":                               "runs",
		"rs.checks[1].errors":                             "errors",
		"rs.checks[1].expires":                            "expires",
		"rs.checks[1].reason":                             "",
		"rs.checks[1].age":                                "age",
		"other:up(), db.servers[1].state":                 "",
		"rs.state, rs.since, rs.tags, rs.checks[1].state": "",
		"web:up(), other.addr, store.get 'a'":             "",
	}
	hasEvery := map[string]bool{
		"decide":                              false,
		"policy.weighted(read)":               false,
		"{ decide = decide, every = 5 }":      true,
		"policy.weighted { read, every = 5 }": true,
	}
	for expression, value := range unwatchedIn {
		for policy, isQuiet := range hasEvery {
			t.Run(expression+" in "+policy, func(t *testing.T) {
				want := value
				if isQuiet {
					want = ""
				}
				policytest.WithActivePolicy(t, readingPolicy(expression, policy), func(l *policytest.Live) { expectUnwatched(l, want) })
			})
		}
	}
}

func TestTheHintAboutEveryEndsWithItsCause(t *testing.T) {
	for name, mend := range map[string]func(*policytest.Live){
		"vs:decide":   func(l *policytest.Live) { l.RunLua("web:decide()") },
		"every":       func(l *policytest.Live) { l.Load(readingPolicy("rs.stats", "{ decide = decide, every = 5 }")) },
		"no function": func(l *policytest.Live) { l.Load(readingPolicy("rs.stats", "nil")) },
	} {
		t.Run(name, func(t *testing.T) {
			policytest.WithActivePolicy(t, readingPolicy("rs.stats", "decide"), func(l *policytest.Live) {
				expectUnwatched(l, "stats")
				mend(l)
				expectUnwatched(l, "")
			})
		})
	}
}

func TestBuiltInPoliciesGetNoHintAboutEvery(t *testing.T) {
	for _, policy := range []string{
		`standard { on_down = "drain" }`, `standard { panic = "60%" }`, `keepalived {}`, `ldirectord {}`, `haproxy {}`,
		`weighted(function(rs) return rs.weight end)`, `canary { share = "5%" }`, `primary { roles = false }`,
		`blue_green { blue = { "192.168.0.1:80" }, green = { "192.168.0.2:80" }, active = "blue" }`,
	} {
		t.Run(policy, func(t *testing.T) {
			policytest.WithActivePolicy(t, policytest.CanaryWeb("policy."+policy), func(l *policytest.Live) {
				expectUnwatched(l, "")
				l.FailChecks("192.168.0.1:80")
				expectUnwatched(l, "")
			})
		})
	}
}
