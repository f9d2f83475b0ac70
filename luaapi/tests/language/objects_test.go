package language_test

import (
	"testing"
	"time"

	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
)

// objectsPolicy stores the Lua objects of its virtual servers in the globals "web" and "marked", and the latest
// argument of its policy function in the global "snapshot". The check "asked" is the mock of WithActivePolicy.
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

// secondServerFails is a line that can be appended to objectsPolicy. It makes the mock check fail for that server.
const secondServerFails = `health["192.168.0.2:80"] = false`

// expectObjectValues lets a policy run for five seconds, and then evaluates a Lua expression in it. It does so for each
// key of the map, which gives the expected result or error message.
func expectObjectValues(t *testing.T, policy string, wantByExpression map[string]string) {
	t.Helper()
	for expression, want := range wantByExpression {
		t.Run(expression, func(t *testing.T) {
			policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
				l.Advance(5 * time.Second)

				l.ExpectLua(expression, "return "+expression, want)
			})
		})
	}
}

func TestAVirtualServerObjectShowsItsNameAndAddress(t *testing.T) {
	expectObjectValues(t, objectsPolicy, map[string]string{
		`web.name`:      "shop",
		`web.addr`:      "10.0.0.1:80",
		`web.ip`:        "10.0.0.1",
		`web.port`:      "80",
		`web.protocol`:  "tcp",
		`tostring(web)`: "virtual_server tcp 10.0.0.1:80",
	})
}

func TestTheObjectOfAnFWMarkHasANameButNoAddress(t *testing.T) {
	expectObjectValues(t, objectsPolicy, map[string]string{
		`marked.name`:     "fwmark 7 inet",
		`marked.addr`:     "nil",
		`marked.protocol`: "nil",
	})
}

func TestAVirtualServerObjectListsItsServersByState(t *testing.T) {
	expectObjectValues(t, objectsPolicy+secondServerFails, map[string]string{
		`#web.servers`:              "2",
		`#web:up()`:                 "1",
		`web:down()[1].addr`:        "192.168.0.2:80",
		`snapshot.servers[2].state`: "down",
	})
}

func TestAVirtualServerObjectShowsTheDecisionOfItsPolicy(t *testing.T) {
	expectObjectValues(t, objectsPolicy+secondServerFails, map[string]string{
		`web.settled`:                     "true",
		`web.problem`:                     "nil",
		`#web.members`:                    "1",
		`web.members[1].weight`:           "2",
		`web.members[1].effective_weight`: "2",
	})
}

func TestARealServerObjectShowsItsSettings(t *testing.T) {
	expectObjectValues(t, objectsPolicy, map[string]string{
		`tostring(web.servers[1])`: "real_server 192.168.0.1:80 (web1)",
		`web.servers[1].tags.rack`: "a",
		`web.servers[2].tags.rack`: "nil",
		`web.servers[2].forward`:   "nat",
	})
}

func TestTheObjectOfAHealthyServerShowsItsWeightAndConnections(t *testing.T) {
	expectObjectValues(t, objectsPolicy, map[string]string{
		`web.servers[1].state`:              "up",
		`web.servers[1].effective_weight`:   "2",
		`web.servers[1].active_connections`: "0",
		`web.servers[1].stats.connections`:  "0",
	})
}

// The field "advice" is the weight that a check suggests, and "expires" the Unix time at which a certificate expires.
func TestACheckWithoutAdviceOrACertificateShowsZeroValues(t *testing.T) {
	expectObjectValues(t, objectsPolicy, map[string]string{
		`web.servers[1].checks[1].advice`:  "",
		`web.servers[1].checks[1].expires`: "0",
	})
}

func TestTheObjectOfAFailedServerShowsWhyAndForHowLongItIsDown(t *testing.T) {
	expectObjectValues(t, objectsPolicy+secondServerFails, map[string]string{
		`web.servers[2].state`:              "down",
		`web.servers[2].reason`:             "told so",
		`web.servers[2].checks[1].outcome`:  "fail",
		`web.servers[2].checks[1].runs > 1`: "true",

		// The field "since" counts seconds. The server went down within the first of the five that have passed.
		`math.ceil(web.servers[2].since)`: "5",
	})
}

func TestFindTakesANameOrAnAddressWithAPort(t *testing.T) {
	expectObjectValues(t, objectsPolicy, map[string]string{
		`web:find("192.168.0.1:80").name`: "web1",
		`web:find("web1").addr`:           "192.168.0.1:80",
		`web:find("web9")`:                "nil",
		`web:find("192.168.0.9:80")`:      "nil",

		`web:find("192.168.0.1")`: `test:1: find: want an address with a port such as "192.168.0.1:80", ` +
			`got "192.168.0.1"`,
		`web:find(7)`: `test:1: find: want an address and port such as "192.168.0.1:80", got 7`,
	})
}

func TestObjectsOfTheSameServerAreEqual(t *testing.T) {
	expectObjectValues(t, objectsPolicy, map[string]string{
		`web.servers[1].service == web`:    "true",
		`web.servers[1] == web:up()[1]`:    "true",
		`web.servers[1] == web.servers[2]`: "false",
		`snapshot == web`:                  "true",
	})
}

func TestAServerIsOneValueWhereverItComesFrom(t *testing.T) {
	const policy = `
		from = { declaration = real_server "192.168.0.1:80" }
		web = virtual_server "10.0.0.1:80" {
			from.declaration,
			check = check.lua { function(rs) from.check = rs return true end },
			on = { up = function(ev) from.event, from.service = ev.server, ev.service end },
			policy = function(vs) from.snapshot = vs return vs:up() end,
		}`
	expectObjectValues(t, policy, map[string]string{
		`rawequal(from.declaration, web:up()[1])`:                   "true",
		`rawequal(from.check, from.event)`:                          "true",
		`rawequal(from.event, web:find "192.168.0.1:80")`:           "true",
		`rawequal(web:add "192.168.0.2:80", web.servers[2])`:        "true",
		`rawequal(from.service, web)`:                               "true",
		`rawequal(from.check.service, web)`:                         "true",
		`rawequal(from.snapshot.servers[1], from.snapshot:up()[1])`: "true",
	})
}

func TestAQuotedWeightCanBeWritten(t *testing.T) {
	policytest.WithActivePolicy(t, objectsPolicy, func(l *policytest.Live) {
		l.Advance(5 * time.Second)
		l.ExpectLua("the weight", `web.servers[1].weight = "17" return web.servers[1].weight`, "17")
	})
}

func TestAnObjectJoinsAsItPrints(t *testing.T) {
	expectObjectValues(t, objectsPolicy, map[string]string{
		`"a " .. web.servers[1] .. 1 == "a " .. tostring(web.servers[1]) .. 1`: "true",
		`web .. web.stats`: "virtual_server tcp 10.0.0.1:80stats",
	})
}

func TestAMisspeltFieldOfAnObjectIsAnErrorWithASuggestion(t *testing.T) {
	expectObjectValues(t, objectsPolicy, map[string]string{
		`web.servers[1].wieght`: `test:1: a real server has no field "wieght" (did you mean "weight"?)`,
		`web.memmbers`:          `test:1: a virtual server has no field "memmbers" (did you mean "members"?)`,
	})
}

func TestWritingAWeightReachesTheKernel(t *testing.T) {
	policytest.WithActivePolicy(t, objectsPolicy, func(l *policytest.Live) {
		l.Advance(3 * time.Second)

		l.RunLua(`web.servers[1].weight = 5`)
		l.Advance(time.Second)

		l.ExpectMembers("after the assignment", "192.168.0.1:80*5 192.168.0.2:80*1")
		l.ExpectLua("the object's weight", `return web.servers[1].weight`, "5")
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
	policytest.WithActivePolicy(t, objectsPolicy, func(l *policytest.Live) {
		l.Advance(3 * time.Second)

		for assignment, want := range tests {
			l.ExpectIn(assignment, l.Lua(assignment), want)
		}
	})
}

func TestTheArgumentOfAPolicyFunctionDoesNotChangeLater(t *testing.T) {
	policytest.WithActivePolicy(t, objectsPolicy+`kept = false`, func(l *policytest.Live) {
		l.Advance(3 * time.Second)
		l.RunLua(`kept = snapshot`)

		l.FailChecks("192.168.0.1:80")
		l.Advance(3 * time.Second)

		l.ExpectLua("state in the kept argument", `return kept.servers[1].state`, "up")
		l.ExpectLua("state in the declared object", `return web.servers[1].state`, "down")
	})
}

func TestAReplacedPolicyCannotSetAWeight(t *testing.T) {
	policytest.WithActivePolicy(t, objectsPolicy, func(l *policytest.Live) {
		l.Advance(time.Second)
		// Loading directly into the engine leaves the old policy open, so l.Lua still runs in its VM.
		successor := policytest.Load(l.T, "policy.lua", `on("start", function() end)`, policy.Options{})
		err := l.Engine.Load(l.Context(), successor.Config())
		if err != nil {
			l.Fatal(err)
		}

		got := l.Lua(`web.servers[1].weight = 5`)

		l.ExpectIn("error", got, "not active")
	})
}

func TestAnActivePolicyCanAssignAGlobalThatItsFileHasSet(t *testing.T) {
	policytest.WithActivePolicy(t, `counter = 1`, func(l *policytest.Live) {
		l.RunLua(`counter = counter + 1`)

		l.ExpectLua("the global", `return counter`, "2")
	})
}

func TestAnActivePolicyCannotCreateAGlobal(t *testing.T) {
	const policy = `
function create_global() _G.fresh = 1 end`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		got := l.Lua(`create_global()`)

		l.ExpectIn("error", got, `policy.lua:2: 'fresh' would become a global variable`)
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
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		for call, want := range tests {
			l.ExpectLua(call, "return "+call, want)
		}
	})
}

func TestInvalidOptionsInAnActivePolicyAreReportedTogetherAtTheCallersLine(t *testing.T) {
	const policy = `function make_policy()
  local p = policy.standard { quorun = 2, on_down = 7 }
  return p
end`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		got := l.Lua(`make_policy()`)

		const want = `policy.lua:2: policy.standard: field "on_down": want "remove", "zero" or "drain", got 7; ` +
			`unknown field "quorun" (did you mean "quorum"?)`
		l.Expect("error", got, want)
	})
}
