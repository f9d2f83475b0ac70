package library_test

import (
	"fmt"
	"testing"
	"time"

	"luavs/internal/testkit/policytest"
)

// The field policy of a virtual server is a function that decides which real servers are members, that is, which are
// in the IPVS table. The check named asked is a mock that FailChecks and PassChecks control; see WithActivePolicy.
// The expected members have their weights after an asterisk.

func TestWithoutAPolicyAllServersThatAreUpAreMembers(t *testing.T) {
	const policy = `
virtual_server "10.0.0.1:80" {
  check = asked,
  real_server "192.168.0.1:80" { weight = 1 },
  real_server "192.168.0.2:80" { weight = 3 },
}`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(5 * time.Second)
		l.ExpectMembers("at first", "192.168.0.1:80*1 192.168.0.2:80*3")

		l.FailChecks("192.168.0.1:80")
		l.Advance(5 * time.Second)
		l.ExpectMembers("after a failure", "192.168.0.2:80*3")

		l.PassChecks("192.168.0.1:80")
		l.Advance(5 * time.Second)
		l.ExpectMembers("after the recovery", "192.168.0.1:80*1 192.168.0.2:80*3")
	})
}

func TestAPolicyFunctionSelectsTheMembers(t *testing.T) {
	const template = `
virtual_server "10.0.0.1:80" {
  check = asked,
  real_server "192.168.0.1:80" { weight = 2 },
  real_server "192.168.0.2:80" { weight = 3 },
  policy = function(vs) return %s end,
}`
	tests := []struct{ name, result, want string }{
		{"server objects", `vs:up()`, "192.168.0.1:80*2 192.168.0.2:80*3"},
		{"an empty list", `{}`, ""},
		{"the result of find", `{ vs:find("192.168.0.2:80") }`, "192.168.0.2:80*3"},
		{"the address of a declared server means that server", `{ "192.168.0.2:80" }`, "192.168.0.2:80*3"},
		{
			name:   "another address joins with weight 1",
			result: `{ vs.servers[1], "192.168.0.4:80" }`,
			want:   "192.168.0.1:80*2 192.168.0.4:80*1",
		},
		{
			name:   "an item can set its weight",
			result: `{ { vs.servers[1], weight = 7 }, { "192.168.0.4:80", weight = 0 } }`,
			want:   "192.168.0.1:80*7 192.168.0.4:80*0",
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			policytest.WithActivePolicy(t, fmt.Sprintf(template, tt.result), func(l *policytest.Live) {
				l.Advance(3 * time.Second)

				l.ExpectMembers("after the decision", tt.want)
			})
		})
	}
}

func TestAnInvalidDecisionKeepsTheLastOneWithoutServersThatAreDown(t *testing.T) {
	const template = `
broken = false
local function decide(vs)
  if broken then %s else return vs:up() end
end
web = virtual_server "10.0.0.1:80" {
  check = asked, real_server "192.168.0.1:80", real_server "192.168.0.2:80", policy = decide,
}`
	tests := []struct{ name, code, wantProblem string }{
		{
			name: "no result",
			code: ``,
			wantProblem: `policy.lua:3: a policy function returned nil; ` +
				`want a list of servers, such as vs:up(), or {} for none`,
		},
		{
			name:        "a server instead of a list",
			code:        `return vs.servers[1]`,
			wantProblem: `a policy function returned an object; want a list`,
		},
		{
			name:        "a name",
			code:        `return { "web1" }`,
			wantProblem: `item 1: want an address and port such as "10.0.0.1:80", got "web1": names are not resolved`,
		},
		{
			name:        "a number",
			code:        `return { vs.servers[1], 7 }`,
			wantProblem: `item 2: want a server, or an address and port such as "192.168.0.1:80", got 7`,
		},
		{
			name:        "the same server twice",
			code:        `return { vs.servers[1], "192.168.0.1:80" }`,
			wantProblem: `item 2: 192.168.0.1:80 repeats item 1`,
		},
		{
			name:        "a nil in the middle",
			code:        `return { vs.servers[1], vs:find("192.168.0.7:80"), vs.servers[2] }`,
			wantProblem: `item 2: is nil`,
		},
		{
			name:        "a misspelt setting",
			code:        `return { { vs.servers[1], wieght = 2 } }`,
			wantProblem: `unknown field "wieght" (did you mean "weight"?)`,
		},
		{
			name:        "an address of the wrong family",
			code:        `return { "[2001:db8::1]:80" }`,
			wantProblem: `nat cannot forward inet packets to an inet6 address`,
		},
		{
			name:        "a table with keys",
			code:        `return { web = vs.servers[1] }`,
			wantProblem: `unknown field "web"`,
		},
		{
			name:        "two servers in one item",
			code:        `return { { vs.servers[1], vs.servers[2] } }`,
			wantProblem: `want one server or address in the table`,
		},
		{
			name:        "an error",
			code:        `error("no idea")`,
			wantProblem: `policy.lua:4: no idea`,
		},
		{
			name:        "an endless loop",
			code:        `while true do end`,
			wantProblem: `budget`,
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			policytest.WithActivePolicy(t, fmt.Sprintf(template, tt.code), func(l *policytest.Live) {
				l.Advance(3 * time.Second)
				l.ExpectLua("the problem at first", `return web.problem`, "nil")

				l.RunLua(`broken = true`)
				l.FailChecks("192.168.0.2:80")
				l.Advance(3 * time.Second)

				l.ExpectMembers("while the function is broken", "192.168.0.1:80*1")
				l.ExpectIn("the problem", l.Lua(`return web.problem`), tt.wantProblem)
			})
		})
	}
}

func TestABrokenCheckIsLoggedOnceWithItsTraceback(t *testing.T) {
	const policy = `
local function inner() error("oops") end
local broken = check.lua { every = "1s", function(rs) inner() end }
virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" { check = broken } }`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(10 * time.Second)

		l.ExpectLogged("oops", 1)
		log := l.Logged.String()
		l.ExpectIn("log", log, "policy.lua:2: oops")
		l.ExpectIn("log", log, "traceback")
		l.ExpectIn("log", log, "policy.lua:3")
	})
}

// With this hysteresis, a lost quorum is regained only when the servers that are up have a total weight of 4.
func TestAReloadKeepsTheQuorumAndTheStateOfChecks(t *testing.T) {
	const policy = `
web = virtual_server "10.0.0.1:80" {
  check = asked,
  policy = policy.standard { sorry_server = "192.168.0.9:80", quorum = 3, hysteresis = 1 },
  real_server "192.168.0.1:80" { weight = 2 },
  real_server "192.168.0.2:80" { weight = 1 },
  real_server "192.168.0.3:80" { weight = 1 },
}
`
	const sorryServer = "192.168.0.9:80*1"
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.FailChecks("192.168.0.1:80")
		l.Advance(5 * time.Second)
		l.ExpectMembers("with weight 2 up", sorryServer)

		l.PassChecks("192.168.0.1:80")
		l.FailChecks("192.168.0.2:80")
		l.Advance(5 * time.Second)
		l.ExpectMembers("with weight 3 up", sorryServer)

		// The blank lines move the declarations, which must not make the checks count as new ones.
		l.Load("\n\n" + policy + `health["192.168.0.2:80"] = false`)
		l.Advance(5 * time.Second)
		l.ExpectMembers("with weight 3 up after a reload", sorryServer)
		l.ExpectLua("runs from before the reload count", `return web.servers[1].checks[1].runs > 12`, "true")

		l.PassChecks("192.168.0.2:80")
		l.Advance(5 * time.Second)
		l.ExpectMembers("with weight 4 up", "192.168.0.1:80*2 192.168.0.2:80*1 192.168.0.3:80*1")
	})
}

func TestAMemberWithAnotherForwardingMethodDoesNotInheritTheTunnel(t *testing.T) {
	const policy = `
virtual_server "10.0.0.1:80" {
  forward = "tunnel", tunnel = { type = "gue", port = 6080 },
  real_server "192.168.0.1:80",
  policy = function(vs) return { vs.servers[1], { "192.168.0.9:80", forward = "nat" } } end,
}`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(time.Second)

		l.ExpectIn("the IPVS table", l.Kernel.String(), "-r 192.168.0.9:80 -m")
		l.ExpectIn("the IPVS table", l.Kernel.String(), "6080")
	})
}
