package luaapi

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/luaapi/internal/surplus"
	"luavs/luaapi/scripttest"
)

// Package rehearse has the test that calls every function with an argument too many.

var surplusWarning = regexp.MustCompile(`msg="` + surplus.Message + `" policy=\S+ at=(\S+) err="(.*)"`)

// ignoredArguments returns the warnings in a log, as "policy.lua:2 time.now: takes no arguments".
func ignoredArguments(log string) string {
	var all []string
	for _, m := range surplusWarning.FindAllStringSubmatch(log, -1) {
		all = append(all, m[1]+" "+strings.ReplaceAll(m[2], `\"`, `"`))
	}
	return strings.Join(all, "\n")
}

func TestOnlyAWrittenSurplusArgumentIsReportedAndOnlyOnce(t *testing.T) {
	for code, want := range map[string]string{
		`json.decode("1", {})`:                               "json.decode: takes only 1 argument",
		`return json.decode("1", nil, false)`:                "json.decode: takes only 1 argument",
		`local decode = json.decode decode("1", 2)`:          "json.decode: takes only 1 argument",
		`json.decode("1", tostring(2))`:                      "json.decode: takes only 1 argument",
		`json.decode("1", 2, ...)`:                           "json.decode: takes only 1 argument",
		`web:up("a")`:                                        "up: takes no arguments",
		`say("text", { server = "a" })`:                      "notify.call: takes only 1 argument",
		`every("1h", print, "a"):cancel()`:                   "every: want a table of options as the last argument, got a string",
		`web.servers[1]:drain("why", "2s")`:                  "drain: want a table of options as the last argument, got a string",
		`web.servers[1]:resume "backup"`:                     "resume: want a table of options as the last argument, got a string",
		`web.servers[1]:resume { ower = "backup" }`:          `resume: unknown field "ower" (did you mean "owner"?)`,
		`json.decode("1", nil)`:                              "",
		`json.decode(("1 "):gsub(" ", ""))`:                  "",
		`return json.decode(("1 "):gsub(" ", ""))`:           "",
		`json.decode(select(2, pcall(try, "1", 2)))`:         "",
		`web.servers[1]:drain(("a"):gsub("a", "b"))`:         "",
		`time.now(...)`:                                      "",
		`string.gsub("ab", "(a)(b)", url.escape)`:            "",
		`assert(setmetatable({}, { __index = time.now }).x)`: "",
	} {
		withActivePolicy(t, `local web = virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" } local say = notify.call { function() end }
local function f(...) `+code+` end
every("1s", function() f(1, 2) end)`, func(l *live) {
			l.pass(5 * time.Second)
			if want != "" {
				want = "policy.lua:2 " + want
			}
			l.expect(code, ignoredArguments(l.logged.String()), want)
			l.expect(code, strings.Join(l.policy.failures(), ""), "")
		})
	}
}

func TestAnErrorAboutAFurtherResultSaysWhereItCameFrom(t *testing.T) {
	const advice = "put that call in parentheses"
	for code, isFurther := range map[string]bool{
		`log.info(("a"):gsub("a", "b"))`:               true,
		`log.info(pcall(tostring, 1))`:                 true,
		`json.encode(("a"):gsub("a", "b"))`:            true,
		`base64.encode(("a"):gsub("a", "b"))`:          true,
		`log.info("a", 1)`:                             false,
		`json.encode("a", ("a"):gsub("a", ""))`:        false,
		`(function(...) json.encode(...) end)("a", 1)`: false,
	} {
		err := Exec(t.Context(), "script.lua", []byte(code), Options{Log: quiet})
		if err == nil || strings.Contains(err.Error(), advice) != isFurther {
			t.Errorf("%s: got %v", code, err)
		}
	}
}

func TestURLHintsAtASurplusArgument(t *testing.T) {
	p := load(t, "policy.lua", `require "keepalived"
virtual_server "10.0.0.1 80" { real_server "192.168.0.1 80" { HTTP_GET { url({ path "/" }, { status_code = 200 }) } } }`, Options{})
	if !slices.Contains(p.Hints(), "line 2: url: takes only 1 argument") {
		t.Errorf("got the hints %q", p.Hints())
	}
}

func TestADrainTakesItsOptionsAfterTheReason(t *testing.T) {
	const server = "192.168.0.1:80*1"
	for options, warning := range map[string]string{
		`{ duration = "2s" }`:          "",
		`{ duration = "2s", kep = 1 }`: `test:1 METHOD: unknown field "kep" (did you mean "keep"?)`,
		`{ "now", duration = "2s" }`:   "test:1 METHOD: want only named fields in the last table",
	} {
		for _, method := range []string{"drain", "maintenance"} {
			withActivePolicy(t, `web = virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }`, func(l *live) {
				l.pass(time.Second)
				l.expect(options, l.lua(`return web.servers[1]:`+method+`("new kernel", `+options+`)`), "true")
				l.pass(time.Second)
				if reason := l.lua(`return web.servers[1].reason`); !strings.Contains(reason, "new kernel") || l.members("tcp 10.0.0.1:80") == server {
					t.Errorf("%s: the server is not out: %s", options, reason)
				}
				l.pass(2 * time.Second)
				l.expect(options, l.members("tcp 10.0.0.1:80"), server)
				l.expect(options, ignoredArguments(l.logged.String()), strings.ReplaceAll(warning, "METHOD", method))
			})
		}
	}
}

func TestProgramsAndRequestsTakeALastTable(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { w.Write([]byte(r.Method)) }))
	defer server.Close()
	script := `local command = { "cat", timeout = "1m" }
assert(exec.run(command, { stdin = "text" }).stdout == "text")
assert(command.stdin == nil)
assert(exec.run(command, { stdin = "text", timeout = "soon" }).stdout == "text")
assert(not pcall(exec.run, { "cat", timeout = "soon" }, { stdin = "text" }))
assert(not exec.start({ "false" }, { wait = "1m" }))
assert(http.request({ url = "` + server.URL + `" }, { method = "PUT", timeout = "1m" }).body == "PUT")`
	if err := Exec(t.Context(), "script.lua", []byte(script), Options{Log: quiet, Allow: scripttest.Everything}); err != nil {
		t.Error(err)
	}
}
