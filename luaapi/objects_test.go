package luaapi

import (
	"testing"
	"time"
)

// objectsPolicy keeps the Lua objects of its virtual servers in globals. The global snapshot has the latest argument
// of the policy function. The check named asked is the mock check of withActivePolicy.
const objectsPolicy = `
web = virtual_server "10.0.0.1:80" {
  name = "shop", check = asked,
  real_server "192.168.0.1:80" { name = "web1", weight = 2, tags = { rack = "a" } },
  real_server "192.168.0.2:80",
  policy = function(vs)
    snapshot = vs
    return vs:up()
  end,
}
marked = virtual_server { fwmark = 7, real_server "192.168.0.1:0" }
snapshot = false
`

// expectObjectValues evaluates each Lua expression in objectsPolicy while its second server is down, and compares
// the result or the error with the expression's value in the map.
func expectObjectValues(t *testing.T, wantByExpression map[string]string) {
	t.Helper()
	for expression, want := range wantByExpression {
		t.Run(expression, func(t *testing.T) {
			withActivePolicy(t, objectsPolicy, func(l *live) {
				l.failChecks("192.168.0.2:80")
				l.advance(5 * time.Second)

				l.expectLua(expression, "return "+expression, want)
			})
		})
	}
}

func TestAVirtualServerObjectShowsItsSettingsAndState(t *testing.T) {
	expectObjectValues(t, map[string]string{
		`web.name`:                        "shop",
		`web.addr`:                        "10.0.0.1:80",
		`web.ip`:                          "10.0.0.1",
		`web.port`:                        "80",
		`web.protocol`:                    "tcp",
		`web.settled`:                     "true",
		`web.problem`:                     "nil",
		`#web.servers`:                    "2",
		`#web:up()`:                       "1",
		`web:down()[1].addr`:              "192.168.0.2:80",
		`#web.members`:                    "1",
		`web.members[1].weight`:           "2",
		`web.members[1].effective_weight`: "2",
		`tostring(web)`:                   "virtual_server tcp 10.0.0.1:80",
		`marked.addr`:                     "nil",
		`marked.protocol`:                 "nil",
		`marked.name`:                     "fwmark 7 inet",
		`snapshot.servers[2].state`:       "down",
	})
}

func TestARealServerObjectShowsItsSettingsAndState(t *testing.T) {
	expectObjectValues(t, map[string]string{
		`tostring(web.servers[1])`:          "real_server 192.168.0.1:80 (web1)",
		`web.servers[1].state`:              "up",
		`web.servers[1].effective_weight`:   "2",
		`web.servers[1].tags.rack`:          "a",
		`web.servers[1].active_connections`: "0",
		`web.servers[1].stats.connections`:  "0",
		`web.servers[1].checks[1].advice`:   "",
		`web.servers[1].checks[1].expires`:  "0",

		`web.servers[2].state`:              "down",
		`web.servers[2].reason`:             "told so",
		`web.servers[2].forward`:            "nat",
		`web.servers[2].tags.rack`:          "nil",
		`web.servers[2].since > 1`:          "true",
		`web.servers[2].since < 60`:         "true",
		`web.servers[2].checks[1].outcome`:  "fail",
		`web.servers[2].checks[1].runs > 1`: "true",
	})
}

func TestFindTakesANameOrAnAddressWithAPort(t *testing.T) {
	expectObjectValues(t, map[string]string{
		`web:find("192.168.0.1:80").name`:       "web1",
		`web:find("web1").addr`:                 "192.168.0.1:80",
		`web:find("web9")`:                      "nil",
		`web:find("192.168.0.9:80")`:            "nil",
		`(pcall(web.find, web, "192.168.0.1"))`: "false",

		`web:find(7)`: `test:1: find: want an address and port such as "192.168.0.1:80", got 7`,
	})
}

func TestObjectsOfTheSameServerAreEqual(t *testing.T) {
	expectObjectValues(t, map[string]string{
		`web.servers[1].service == web`:    "true",
		`web.servers[1] == web:up()[1]`:    "true",
		`web.servers[1] == web.servers[2]`: "false",
		`snapshot == web`:                  "true",
	})
}

func TestAMisspeltFieldOfAnObjectIsAnErrorWithASuggestion(t *testing.T) {
	expectObjectValues(t, map[string]string{
		`web.servers[1].wieght`: `test:1: a real server has no field "wieght" (did you mean "weight"?)`,
		`web.memmbers`:          `test:1: a virtual server has no field "memmbers" (did you mean "members"?)`,
	})
}

func TestWritingAWeightReachesTheKernel(t *testing.T) {
	withActivePolicy(t, objectsPolicy, func(l *live) {
		l.advance(3 * time.Second)

		l.run(`web.servers[1].weight = 5`)
		l.advance(time.Second)

		l.expectMembers("after the assignment", "192.168.0.1:80*5 192.168.0.2:80*1")
		l.expectLua("the object's weight", `return web.servers[1].weight`, "5")
	})
}

func TestOnlyAValidWeightCanBeWrittenToAnObject(t *testing.T) {
	tests := map[string]string{
		`web.servers[1].weight = -1`:    "want an integer from 0 to 2147483647, got -1",
		`web.servers[1].weight = "a"`:   `got "a"`,
		`web.servers[1].state = "down"`: "state cannot be written; weight can",
		`web.servers[1].waight = 1`:     `has no field "waight" to write (did you mean "weight"?)`,
		`web.name = "x"`:                "is read only",
	}
	withActivePolicy(t, objectsPolicy, func(l *live) {
		l.advance(3 * time.Second)

		for assignment, want := range tests {
			l.expectIn(assignment, l.lua(assignment), want)
		}
	})
}

func TestTheArgumentOfAPolicyFunctionDoesNotChangeLater(t *testing.T) {
	withActivePolicy(t, objectsPolicy+`kept = false`, func(l *live) {
		l.advance(3 * time.Second)
		l.run(`kept = snapshot`)

		l.failChecks("192.168.0.1:80")
		l.advance(3 * time.Second)

		l.expectLua("state in the kept argument", `return kept.servers[1].state`, "up")
		l.expectLua("state in the declared object", `return web.servers[1].state`, "down")
	})
}

func TestAReplacedPolicyCannotSetAWeight(t *testing.T) {
	withActivePolicy(t, objectsPolicy, func(l *live) {
		l.advance(time.Second)
		// Loading directly into the engine leaves the old policy open, so l.lua still runs in its VM.
		successor := load(l.T, "policy.lua", `on("start", function() end)`, Options{})
		err := l.engine.Load(l.Context(), successor.Config())
		if err != nil {
			l.Fatal(err)
		}

		got := l.lua(`web.servers[1].weight = 5`)

		l.expectIn("error", got, "not active")
	})
}

func TestAnActivePolicyCanAssignOnlyTheGlobalsThatItsFileHasSet(t *testing.T) {
	const policy = `counter = 1
function create_global() _G.fresh = 1 end`
	withActivePolicy(t, policy, func(l *live) {
		l.expectLua("an existing global", `counter = counter + 1 return counter`, "2")

		message := l.lua(`create_global()`)
		l.expectIn("the error for a new global", message, "policy.lua:2:")
		l.expectIn("the error for a new global", message, "fresh")
	})
}

func TestAnUndefinedNameIsAnErrorInAnActivePolicy(t *testing.T) {
	const policy = `
function read_global() return _G.undefnd() end`
	tests := map[string]string{
		`read_global()`:      `policy.lua:2: undefined name "undefnd"`,
		`string.fromat("x")`: `test:1: string has no "fromat" (did you mean "format"?)`,
		`("x"):uper()`:       `test:1: string has no "uper" (did you mean "upper"?)`,
	}
	withActivePolicy(t, policy, func(l *live) {
		for call, want := range tests {
			l.expectLua(call, "return "+call, want)
		}
	})
}

func TestInvalidOptionsInAnActivePolicyAreReportedTogetherAtTheCallersLine(t *testing.T) {
	const policy = `function make_policy()
  local p = policy.standard { quorun = 2, on_down = 7 }
  return p
end`
	withActivePolicy(t, policy, func(l *live) {
		got := l.lua(`make_policy()`)

		const want = `policy.lua:2: policy.standard: field "on_down": want "remove", "zero" or "drain", got 7; ` +
			`unknown field "quorun" (did you mean "quorum"?)`
		l.expect("error", got, want)
	})
}
