package runtime_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/luaapi"
	"luavs/luaapi/internal/misuse"
	"luavs/luaapi/internal/policytest"
	"luavs/luaapi/scripttest"
)

// Lua ignores surplus arguments, so a misplaced option would silently have no effect. LuaVS logs a warning for such an
// argument. It cannot raise an error, because policies for earlier releases must keep working.
//
// A test in package rehearse calls every function with one argument too many. This file covers the details.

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
			l.Expect("failures", strings.Join(model.FailuresOf(l.Policy.Config().Problems()), "\n"), "")
		})
	})
}

func TestASurplusArgumentInTheSourceIsReportedOnce(t *testing.T) {
	const wantOptions = "want a table of options as the last argument, got a string"
	tests := map[string]string{
		`json.decode("1", {})`:                      "json.decode: takes only 1 argument",
		`return json.decode("1", nil, false)`:       "json.decode: takes only 1 argument",
		`local decode = json.decode decode("1", 2)`: "json.decode: takes only 1 argument",
		`json.decode("1", tostring(2))`:             "json.decode: takes only 1 argument",
		`json.decode("1", 2, ...)`:                  "json.decode: takes only 1 argument",
		`web:up("a")`:                               "up: takes no arguments",
		`notifier("text", { server = "a" })`:        "notify.call: takes only 1 argument",
		`every("1h", print, "a"):cancel()`:          "every: " + wantOptions,
		`web.servers[1]:drain("why", "2s")`:         "drain: " + wantOptions,
		`web.servers[1]:resume "backup"`:            "resume: " + wantOptions,
		`web.servers[1]:resume { ower = "backup" }`: `resume: unknown field "ower" (did you mean "owner"?)`,
	}
	for code, want := range tests {
		expectSurplusWarnings(t, code, "policy.lua:3 "+want)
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

func TestASurplusArgumentOfKeepalivedsURLGetsAHint(t *testing.T) {
	const src = `require "keepalived"
virtual_server "10.0.0.1 80" {
  real_server "192.168.0.1 80" { HTTP_GET { url({ path "/" }, { status_code = 200 }) } },
}`

	hints := policytest.Load(t, "policy.lua", src, luaapi.Options{}).Hints()

	const want = "line 3: url: takes only 1 argument"
	if !slices.Contains(hints, want) {
		t.Errorf("got the hints %q, want %q among them", hints, want)
	}
}

// Earlier releases ignored this table. Its valid fields therefore apply, and an invalid one causes only a warning.
func TestDrainAndMaintenanceTakeOptionsAfterTheReason(t *testing.T) {
	const (
		policy     = `web = virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }`
		inRotation = "192.168.0.1:80*1"
	)
	tests := []struct{ options, wantWarning string }{
		{`{ duration = "2s" }`, ""},
		{`{ duration = "2s", kep = 1 }`, `test:1 METHOD: unknown field "kep" (did you mean "keep"?)`},
		{`{ "now", duration = "2s" }`, "test:1 METHOD: want only named fields in the last table"},
	}
	for _, method := range []string{"drain", "maintenance"} {
		for _, tt := range tests {
			call := fmt.Sprintf(`web.servers[1]:%s("new kernel", %s)`, method, tt.options)
			t.Run(call, func(t *testing.T) {
				policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
					l.Advance(time.Second)

					l.ExpectLua("result", "return "+call, "true")

					l.Advance(time.Second)
					l.ExpectIn("reason", l.Lua(`return web.servers[1].reason`), "new kernel")
					l.ExpectNotIn("members within the duration", l.Members(policytest.Service), inRotation)

					l.Advance(2 * time.Second)
					l.ExpectMembers("after the duration", inRotation)
					l.Expect("warnings", surplusWarnings(l), strings.ReplaceAll(tt.wantWarning, "METHOD", method))
				})
			})
		}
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

-- An invalid option is an error only in the first table.
assert(exec.run(command, { stdin = "text", timeout = "soon" }).stdout == "text")
local _, invalid = pcall(exec.run, { "cat", timeout = "soon" }, { stdin = "text" })
assert(tostring(invalid):find("want a duration"), tostring(invalid))

local _, failure = exec.start({ "false" }, { wait = "1m" })
assert(failure == "false: exit code 1", failure)
assert(http.request({ url = %q }, { method = "PUT", timeout = "1m" }).body == "PUT")`, echoMethod.URL)

	options := luaapi.Options{Log: policytest.DiscardLog, Allow: scripttest.Everything}
	err := luaapi.Exec(t.Context(), "script.lua", []byte(script), options)

	if err != nil {
		t.Error(err)
	}
}
