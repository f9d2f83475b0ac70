//go:build !race || extended

package luaapi

import (
	"strings"
	"testing"
	"time"
)

func TestWhatACheckFunctionReturns(t *testing.T) {
	for _, c := range []struct{ name, body, want string }{
		{"true is up", `return true`, "up pass  "},
		{"false is down", `return false`, "down fail verdict the check's function returned false"},
		{"false with a reason", `return false, "too old"`, "down fail verdict too old"},
		{"nil with a reason", `return nil, "too old"`, "down fail verdict too old"},
		{"nothing is no answer", ``, "unknown unknown script policy.lua:2: a check's function returned nil, nil; want true, or false and a reason"},
		{"a number is no answer", `return 200`, "unknown unknown script policy.lua:2: a check's function returned 200, nil; want true, or false and a reason"},
		{"a reason is one line that is safe to print", `return false, "\27[31mred\nand more"`, "down fail verdict .[31mred"},
		{"a reason is short", `return false, ("x"):rep(1000000)`, "down fail verdict " + strings.Repeat("x", 197) + "..."},
		{"an error is short", `error(("x"):rep(1000000))`, "unknown unknown script policy.lua:2: " + strings.Repeat("x", 183) + "..."},
		{"an error is no answer", `error("oops")`, "unknown unknown script policy.lua:2: oops"},
		{"too slow", `sleep("3s") return true`, "down fail timeout the check's function did not finish in time"},
		{"it may wait", `sleep("100ms") return true`, "up pass  "},
		{"it knows the server", `return rs.addr == "192.168.0.1:80" and rs.state ~= nil, rs.addr`, "up pass  192.168.0.1:80"},
		{"a cause of its own", `return false, "busy", "status"`, "down fail status busy"},
		{"a cause that is none", `return false, "busy", "stauts"`, "down fail verdict busy; the check's function also returned an unknown cause \"stauts\" (did you mean \"status\"?)"},
		{"a weight after a failure", `return false, "busy", 10`, "down fail verdict busy"},
		{"a failure that pcall has caught", `return pcall(try, nil, "late", "timeout")`, "down fail timeout late"},
		{"a fault on our side", `return false, "no file", "local"`, "unknown unknown local no file"},
		{"try lets values through", `local a, b = try(1, 2) return a + b == 3, "sum"`, "up pass  sum"},
		{"try ends the check", `try(nil, "no answer", "timeout") error("not reached")`, "down fail timeout no answer"},
		{"try without a reason", `try(false)`, "down fail verdict no reason given"},
		{"try inside pcall", `local ok, e = pcall(try, nil, "no") return not ok, tostring(e)`, "up pass  no"},
		{"try with no cause of ours", `try(nil, "no", "tiemout")`, "unknown unknown script policy.lua:2: try: unknown cause \"tiemout\" (did you mean \"timeout\"?)"},
	} {
		t.Run(c.name, func(t *testing.T) {
			withActivePolicy(t, `
local own = check.lua { every = "2s", timeout = "1s", rise = 1, fall = 1, function(rs) `+c.body+` end }
local web = virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" { check = own } }
function seen()
  local c = web.servers[1].checks[1]
  return web.servers[1].state, c.outcome, c.cause, c.reason
end`, func(l *live) {
				l.pass(5 * time.Second)
				l.expect("seen", l.lua(`return seen()`), c.want)
			})
		})
	}
}
