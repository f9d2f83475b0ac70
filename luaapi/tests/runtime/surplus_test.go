package runtime_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"luavs/engine/model/problem"
	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/policytest"
	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/policy"
)

// Lua ignores surplus arguments, so a misplaced option would silently have no effect. LuaVS rejects such an
// argument while the policy loads, and logs a warning later.
//
// A test in package simulate calls every function with one argument too many. This file covers the details.

// surplusWarning matches a warning in the log, and captures its position and its message.
var surplusWarning = regexp.MustCompile(`msg="` + misuse.Ignored + `" policy=\S+ at=(\S+) err="(.*)"`)

// surplusWarnings returns the warnings in the log, as lines such as "policy.lua:2 time.now: takes no arguments".
func surplusWarnings(l *policytest.Live) string {
	var warnings []string
	for _, match := range surplusWarning.FindAllStringSubmatch(l.Logged.String(), -1) {
		position := match[1]
		message := strings.ReplaceAll(match[2], `\"`, `"`)
		warnings = append(warnings, position+" "+message)
	}
	return strings.Join(warnings, "\n")
}

// expectSurplusWarnings runs code repeatedly in line 3 of a policy, in a function whose varargs are 1 and 2. It
// compares the warnings with want, and expects that the code raises no error.
func expectSurplusWarnings(t *testing.T, code, want string) {
	const template = `local web = virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }
local notifier = notify.call { function() end }
local function f(...) %s end
every("1s", function() f(1, 2) end)`
	t.Run(code, func(t *testing.T) {
		policytest.WithActivePolicy(t, fmt.Sprintf(template, code), func(l *policytest.Live) {
			l.Advance(5 * time.Second)

			l.Expect("warnings", surplusWarnings(l), want)
			l.Expect("failures", strings.Join(problem.FailuresOf(l.Policy.Config().Problems()), "\n"), "")
		})
	})
}

func TestASurplusArgumentInTheSourceIsReportedOnce(t *testing.T) {
	tests := map[string]string{
		`json.decode("1", {})`:                      "json.decode: takes only 1 argument",
		`return json.decode("1", nil, false)`:       "json.decode: takes only 1 argument",
		`local decode = json.decode decode("1", 2)`: "json.decode: takes only 1 argument",
		`json.decode("1", tostring(2))`:             "json.decode: takes only 1 argument",
		`json.decode("1", 2, ...)`:                  "json.decode: takes only 1 argument",
		`web:up("a")`:                               "up: takes no arguments",
		`notifier("text", { server = "a" })`:        "notify.call: takes only 1 argument",
	}
	for code, want := range tests {
		expectSurplusWarnings(t, code, "policy.lua:3 "+want)
	}
}

func TestASurplusArgumentIsAnErrorWhileThePolicyLoads(t *testing.T) {
	for src, want := range map[string]string{
		`on("down", print, { once = true })`:            "on: takes only 2 arguments",
		`pcall(function() json.decode("1", {}) end)`:    "json.decode: takes only 1 argument",
		`local c = check.redis({}, { timeout = "1s" })`: "check.redis: takes only 1 argument",
	} {
		policytest.ExpectLoadError(t, src, policy.Options{}, "policy.lua:1: "+want)
	}
}

func TestACallbackMayGetAnIndexWhileThePolicyLoads(t *testing.T) {
	const src = `
local function map(list, f)
  local results = {}
  for i, item in ipairs(list) do results[i] = f(item, i) end
  return results
end
local paths = map({ "a b" }, url.escape)
virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80", check = map({ { port = 6379 } }, check.redis) }`

	if got := policytest.LoadError(t, src, policy.Options{Log: policytest.DiscardLog}); got != "" {
		t.Errorf("got the error %s, want none", got)
	}
}

// Idiomatic Lua passes surplus values all the time: further results of a call, varargs, and arguments of callbacks.
func TestSurplusValuesThatTheAuthorDidNotWriteAreNotReported(t *testing.T) {
	for _, code := range []string{
		`json.decode("1", nil)`,
		`json.decode(("1 "):gsub(" ", ""))`,
		`return json.decode(("1 "):gsub(" ", ""))`,
		`json.decode(select(2, pcall(try, "1", 2)))`,
		`web.servers[1]:drain(("a"):gsub("a", "b"))`,
		`time.now(...)`,
		`string.gsub("ab", "(a)(b)", url.escape)`,
		`assert(setmetatable({}, { __index = time.now }).x)`,
	} {
		expectSurplusWarnings(t, code, "")
	}
}

// A call in the last position passes on all its results. gsub, for example, also returns a count, which then becomes
// an invalid argument that the author cannot see in the source.
func TestAnErrorAboutAFurtherResultOfACallAdvisesParentheses(t *testing.T) {
	const advice = "put that call in parentheses"
	tests := []struct {
		code       string
		wantAdvice bool
	}{
		{`json.encode(pcall(tostring, 1))`, true},
		{`json.encode(("a"):gsub("a", "b"))`, true},
		{`base64.encode(("a"):gsub("a", "b"))`, true},
		{`json.encode("a", 1)`, false},
		{`json.encode("a", ("a"):gsub("a", ""))`, false},
		{`(function(...) json.encode(...) end)("a", 1)`, false},
	}
	for _, tt := range tests {
		t.Run(tt.code, func(t *testing.T) {
			_, err := policytest.ScriptOutput(t, tt.code)

			if err == nil {
				t.Fatal("got no error, want one")
			}
			if strings.Contains(err.Error(), advice) != tt.wantAdvice {
				t.Errorf("got the error %q, want the advice in it: %v", err, tt.wantAdvice)
			}
		})
	}
}

func TestASurplusArgumentOfKeepalivedsURLIsAnError(t *testing.T) {
	const src = `require "keepalived"
virtual_server "10.0.0.1 80" {
  real_server "192.168.0.1 80" { HTTP_GET { url({ path "/" }, { status_code = 200 }) } },
}`

	policytest.ExpectLoadError(t, src, policy.Options{}, "policy.lua:3: url: takes only 1 argument")
}

const (
	loneServer = `web = virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }`
	loneMember = "192.168.0.1:80*1"
)

func TestDrainAndMaintenanceTakeOptionsAfterTheReason(t *testing.T) {
	for _, method := range []string{"drain", "maintenance"} {
		policytest.WithActivePolicy(t, loneServer, func(l *policytest.Live) {
			l.Advance(time.Second)

			l.ExpectLua(method, "return web.servers[1]:"+method+`("new kernel", { duration = "2s" })`, "true")

			l.Advance(time.Second)
			l.ExpectIn("reason", l.Lua(`return web.servers[1].reason`), "new kernel")
			l.ExpectNotIn("members within the duration", l.Members(policytest.Service), loneMember)

			l.Advance(2 * time.Second)
			l.ExpectMembers("after the duration", loneMember)
		})
	}
}

func TestAMistakeInTheLastArgumentIsAnErrorAndChangesNothing(t *testing.T) {
	const wantOptions = "want a table of options as the last argument, got a string"
	for call, want := range map[string]string{
		`rs:drain("why", { duraton = "1s" })`:            `drain: unknown field "duraton" (did you mean "duration"?)`,
		`rs:drain("why", "2s")`:                          "drain: " + wantOptions,
		`rs:maintenance("why", { duration = "1 hour" })`: `maintenance: field "duration"`,
		`rs:maintenance("why", { "now" })`:               "maintenance: want only named fields in the last table",
		`web:close("why", { duraton = "1s" })`:           `close: unknown field "duraton"`,
		`rs:resume { ower = "backup" }`:                  `resume: unknown field "ower" (did you mean "owner"?)`,
		`every("1h", print, "a")`:                        "every: " + wantOptions,
		`every("1h", print, { onec = true })`:            `every: unknown field "onec"`,
	} {
		policytest.WithActivePolicy(t, loneServer, func(l *policytest.Live) {
			l.Advance(time.Second)

			got := l.Lua("local rs = web.servers[1] return tostring(select(2, pcall(function() " + call + " end)))")

			l.Advance(time.Second)
			l.ExpectIn(call, got, want)
			l.ExpectMembers(call, loneMember)
			l.ExpectCount("jobs", len(l.Status().Jobs()), 0)
		})
	}
}

func TestProgramsAndRequestsTakeOptionsInASecondTable(t *testing.T) {
	echoMethod := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		io.WriteString(w, r.Method)
	}))
	defer echoMethod.Close()
	script := fmt.Sprintf(`
-- The options apply, and the first table is not modified.
local command = { "cat", timeout = "1m" }
assert(exec.run(command, { stdin = "text" }).stdout == "text")
assert(command.stdin == nil)

-- An invalid option is an error in either table.
for _, tables in ipairs { { { "cat", timeout = "soon" }, {} }, { { "cat" }, { timeout = "soon" } } } do
  local _, invalid = pcall(exec.run, tables[1], tables[2])
  assert(tostring(invalid):find("want a duration"), tostring(invalid))
end

local _, failure = exec.start({ "false" }, { wait = "1m" })
assert(failure == "false: exit code 1", failure)
assert(http.request({ url = %q }, { method = "PUT", timeout = "1m" }).body == "PUT")`, echoMethod.URL)

	options := policy.Options{Log: policytest.DiscardLog, Allow: luatest.Everything}
	err := policy.Exec(t.Context(), "script.lua", []byte(script), options)

	if err != nil {
		t.Error(err)
	}
}
