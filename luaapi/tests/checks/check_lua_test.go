package checks_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"luavs/internal/testkit/policytest"
)

// A checkFunctionCase is the body of a function for check.lua, and its expected effect. The effect consists of the
// state of the server and the outcome, cause and reason of the check, separated by spaces. A pass has an empty cause.
type checkFunctionCase struct{ name, body, want string }

// luaErrorPrefix begins the effect of an error in the function. Such an error says nothing about the server, so the
// state and the outcome are unknown, and the cause is the script.
const luaErrorPrefix = "unknown unknown script policy.lua:2: "

// runCheckFunctionCases runs each case as a subtest, with a policy of its own.
func runCheckFunctionCases(t *testing.T, cases []checkFunctionCase) {
	const policyFormat = `
		local own = check.lua { every = "2s", timeout = "1s", rise = 1, fall = 1, function(rs) %s end }
		web = virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" { check = own } }`
	const describeEffect = `
		local result = web.servers[1].checks[1]
		return web.servers[1].state, result.outcome, result.cause, result.reason`

	for _, tt := range cases {
		t.Run(tt.name, func(t *testing.T) {
			policytest.WithActivePolicy(t, fmt.Sprintf(policyFormat, tt.body), func(l *policytest.Live) {
				l.Advance(5 * time.Second)

				l.ExpectLua(tt.body, describeEffect, tt.want)
			})
		})
	}
}

func TestTheFirstResultOfACheckFunctionIsTheVerdict(t *testing.T) {
	const wantVerdict = "; want true, or false and a reason"
	runCheckFunctionCases(t, []checkFunctionCase{
		{"true", `return true`, "up pass  "},
		{"false", `return false`, "down fail verdict the check's function returned false"},
		{"false with a reason", `return false, "too old"`, "down fail verdict too old"},
		{"nil with a reason", `return nil, "too old"`, "down fail verdict too old"},
		{"nothing", ``, luaErrorPrefix + "a check's function returned nil, nil" + wantVerdict},
		{"a number", `return 200`, luaErrorPrefix + "a check's function returned 200, nil" + wantVerdict},
		{"an error", `error("oops")`, luaErrorPrefix + "oops"},
		{
			name: "a verdict that depends on the server",
			body: `return rs.addr == "192.168.0.1:80" and rs.state ~= nil, rs.addr`,
			want: "up pass  192.168.0.1:80",
		},
	})
}

func TestTheThirdResultOfAFailingCheckFunctionIsTheCause(t *testing.T) {
	runCheckFunctionCases(t, []checkFunctionCase{
		{"a known cause", `return false, "busy", "status"`, "down fail status busy"},
		{"a fault of the director", `return false, "no file", "local"`, "unknown unknown local no file"},
		{"a weight is ignored", `return false, "busy", 10`, "down fail verdict busy"},
		{
			name: "a misspelt cause",
			body: `return false, "busy", "stauts"`,
			want: `down fail verdict busy; ` +
				`the check's function also returned an unknown cause "stauts" (did you mean "status"?)`,
		},
	})
}

func TestTheReasonOfACheckFunctionIsOneShortPrintableLine(t *testing.T) {
	// A reason is cut to 200 bytes, which include the ellipsis and the position of an error.
	const room = 200 - len("...")
	runCheckFunctionCases(t, []checkFunctionCase{
		{
			name: "an escape sequence and a second line",
			body: `return false, "\27[31mred\nand more"`,
			want: "down fail verdict .[31mred",
		},
		{
			name: "a long reason",
			body: `return false, ("x"):rep(1000000)`,
			want: "down fail verdict " + strings.Repeat("x", room) + "...",
		},
		{
			name: "a long error",
			body: `error(("x"):rep(10000))`,
			want: luaErrorPrefix + strings.Repeat("x", room-len("policy.lua:2: ")) + "...",
		},
	})
}

func TestACheckFunctionMayWaitUntilItsTimeout(t *testing.T) {
	runCheckFunctionCases(t, []checkFunctionCase{
		{"in time", `sleep("100ms") return true`, "up pass  "},
		{"too slow", `sleep("3s") return true`, "down fail timeout the check's function did not finish in time"},
	})
}

// Unlike assert, try makes the check fail instead of raising an error in the script.
func TestTryFailsACheckUnlessItsFirstArgumentIsTrue(t *testing.T) {
	runCheckFunctionCases(t, []checkFunctionCase{
		{"it returns its arguments", `local a, b = try(1, 2) return a + b == 3, "sum"`, "up pass  sum"},
		{"it ends the run", `try(nil, "no answer", "timeout") error("not reached")`, "down fail timeout no answer"},
		{"the reason is optional", `try(false)`, "down fail verdict no reason given"},
		{"pcall catches it", `local ok, err = pcall(try, nil, "no") return not ok, tostring(err)`, "up pass  no"},
		{"a caught failure keeps its cause", `return pcall(try, nil, "late", "timeout")`, "down fail timeout late"},
		{
			name: "a misspelt cause is an error",
			body: `try(nil, "no", "tiemout")`,
			want: luaErrorPrefix + `try: unknown cause "tiemout" (did you mean "timeout"?)`,
		},
	})
}
