package runtime_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
)

// A source provides service discovery: it lists the real servers of a virtual server while the policy runs.

// polledSourcePolicy has a source whose function returns the globals listed and failure, and hangs while the global
// hangs is true. The check named asked is the mock check of WithActivePolicy.
const polledSourcePolicy = `
listed, failure, hangs = { "192.168.0.1:80" }, false, false
local function list_servers()
  if hangs then sleep("1h") end
  return listed, failure
end
web = virtual_server "10.0.0.1:80" {
  check = asked, scheduler = "wrr",
  servers_from = source.lua { every = "5s", timeout = "1s", list_servers },
}
`

// sourceProblem returns the reason why the first source of the virtual server in the global web fails, or "".
func sourceProblem(l *policytest.Live) string {
	l.Helper()
	return l.Lua(`return web.sources[1].problem`)
}

// listThreeServers makes the source of polledSourcePolicy list three servers, each in another notation. The third
// fails its check.
func listThreeServers(l *policytest.Live) {
	l.Helper()
	l.FailChecks("192.168.0.3:80")
	l.RunLua(`listed = {
	  "192.168.0.1",
	  { "192.168.0.2:80", weight = 3, name = "web2" },
	  { addr = "192.168.0.3", port = 80 },
	}`)
	l.Advance(10 * time.Second)
}

func TestTheServersThatASourceListsAreCheckedAndUsed(t *testing.T) {
	policytest.WithActivePolicy(t, polledSourcePolicy, func(l *policytest.Live) {
		l.Advance(3 * time.Second)
		l.ExpectMembers("at first", "192.168.0.1:80*1")

		listThreeServers(l)

		l.ExpectMembers("of the longer list", "192.168.0.1:80*1 192.168.0.2:80*3")
		l.ExpectLua("number of servers", `return #web.servers`, "3")
		l.ExpectLua("name of the second", `return web:find("192.168.0.2:80").name`, "web2")
		l.ExpectLua("origin of the second", `return web:find("192.168.0.2:80").origin`, "lua 1")
		l.ExpectLua("state of the third", `return web.servers[3].state`, "down")
		l.ExpectLua("name of the source", `return web.sources[1].name`, "lua 1")
		l.ExpectLua("servers of the source", `return web.sources[1].servers`, "3")
		l.ExpectLua("the list is recent", `return web.sources[1].age < 5`, "true")
	})
}

func TestAReloadKeepsTheListOfAFailingSource(t *testing.T) {
	policytest.WithActivePolicy(t, polledSourcePolicy, func(l *policytest.Live) {
		listThreeServers(l)

		l.Load(polledSourcePolicy + `listed, failure = false, "gone"`)
		l.FailChecks("192.168.0.3:80")
		l.Advance(10 * time.Second)

		l.ExpectMembers("after the reload", "192.168.0.1:80*1 192.168.0.2:80*3")
		l.Expect("problem", sourceProblem(l), "gone")
		const refusal = "nil 192.168.0.2:80 is listed by lua 1; remove it there"
		l.ExpectLua("removing a kept server", `return web:remove("192.168.0.2:80")`, refusal)
	})
}

// Names come from files, web servers and name servers that others may control, and are printed on terminals.
func TestServerNamesAreReducedToOneShortPrintableLine(t *testing.T) {
	policytest.WithActivePolicy(t, polledSourcePolicy, func(l *policytest.Live) {
		l.RunLua(`listed = {
		  { "192.168.0.1:80", name = "Zürich 2 東京" },
		  { "192.168.0.2:80", name = "web\27[2J\nforged row" },
		  { "192.168.0.3:80", name = ("x"):rep(100000) },
		}`)
		l.Advance(10 * time.Second)
		l.ExpectLua("a name with Unicode", `return web.servers[1].name`, "Zürich 2 東京")
		l.ExpectLua("a name with control characters", `return web.servers[2].name`, "web.[2J")
		l.ExpectLua("the length of a long name", `return #web.servers[3].name`, "200")

		l.RunLua(`web:add("192.168.0.4:80", { name = "a\nb" })`)
		l.Advance(time.Second)
		l.ExpectLua("an added name with two lines", `return web:find("192.168.0.4:80").name`, "a")
	})
}

func TestTheProblemOfASourceIsOneShortLine(t *testing.T) {
	const maxLength = 500
	policytest.WithActivePolicy(t, polledSourcePolicy, func(l *policytest.Live) {
		// The problem quotes the name of the unknown field.
		l.RunLua(`listed = { { "192.168.0.1:80", [("y\n"):rep(100000)] = 1 } }`)
		l.Advance(10 * time.Second)

		problem := sourceProblem(l)
		if problem == "" {
			l.Error("got no problem, want one")
		}
		if len(problem) > maxLength {
			l.Errorf("got a problem of %d bytes, want at most %d: %.600s", len(problem), maxLength, problem)
		}
		l.ExpectNotIn("problem", problem, "\n")
	})
}

func TestAnInvalidListKeepsTheLastOne(t *testing.T) {
	tests := []struct{ code, wantProblem string }{
		{`listed, failure = false, "no answer"`, "no answer"},
		{
			`listed = false`,
			`the function returned false; want a list of servers such as { "192.168.0.1:80" }, or nil and a reason`,
		},
		{`listed = 7`, "policy.lua:3: the function returned 7"},
		{`listed = {}`, "returned an empty list; set allow_empty = true to accept that"},
		{`listed = { "web 2" }`, `entry 1: want an address such as`},
		{`listed = { 7 }`, `entry 1: want "192.168.0.1:80" or { "192.168.0.1:80", weight = 3 }, got 7`},
		{`listed = { {} }`, `entry 1: want "192.168.0.1:80"`},
		{`listed = { { "192.168.0.2:80", wieght = 1 } }`, `entry 1: unknown field "wieght" (did you mean "weight"?)`},
		{
			`listed = { { "192.168.0.2:80", port = 81 } }`,
			`entry 1: field "port": the address 192.168.0.2:80 already has one`,
		},
		{`listed = { web = "192.168.0.2:80" }`, `unknown field "web"`},
		{`listed = { "[2001:db8::1]:80" }`, "nat cannot forward inet packets to an inet6 address"},
		{`listed = setmetatable({}, { __index = error })`, "returned an empty list"},
	}
	for _, tt := range tests {
		t.Run(tt.code, func(t *testing.T) {
			policytest.WithActivePolicy(t, polledSourcePolicy, func(l *policytest.Live) {
				l.Advance(3 * time.Second)

				l.RunLua(tt.code)
				l.Advance(6 * time.Second)

				l.ExpectIn("problem", sourceProblem(l), tt.wantProblem)
				l.ExpectMembers("of the last valid list", "192.168.0.1:80*1")
			})
		})
	}
}

func TestInvalidEntriesAreReportedWhileTheValidOnesAreUsed(t *testing.T) {
	policytest.WithActivePolicy(t, polledSourcePolicy, func(l *policytest.Live) {
		l.Advance(3 * time.Second)

		// Entry 2 is not an address, entry 3 repeats entry 1, and entry 4 becomes a hole in the list.
		l.RunLua(`listed = { "192.168.0.2:80", "web 2", "192.168.0.2", false, { "192.168.0.3", state = "maintenance" } }`)
		l.RunLua(`listed[4] = nil`)
		l.Advance(10 * time.Second)

		l.ExpectMembers("of the new list", "192.168.0.2:80*1")
		l.ExpectIn("problem", sourceProblem(l), "entry 2: want")
		l.ExpectIn("problem", sourceProblem(l), "entry 4: want")
	})
}

// The ID of a source connects it with its list across reloads. A Lua function has no settings to compare, so its ID is
// its position among the sources, which ByPlace records.
func TestSourcesAreIdentifiedByTheirSettings(t *testing.T) {
	const src = `virtual_server "10.0.0.1:80" { check = check.tcp {}, servers_from = {
  source.dns { name = "a.example", port = 80 },
  source.dns { name = "a.example", port = 81 },
  source.dns { name = "a.example" },
  source.dns { name = "a.example", resolver = "192.0.2.53" },
  source.dns { name = "a.example", type = "AAAA" },
  source.dns { name = "a.example", type = "SRV" },
  source.dns { name = "a.example", type = "SRV", family = "inet6" },
  source.lua { function() return {} end },
  source.lua { function() return {} end },
  source.http { url = "http://127.0.0.1/a", bearer = "secret" },
  source.file { path = "/etc/a.yaml" },
} }`
	type identity struct {
		ID      string
		ByPlace bool
	}
	want := []identity{
		{ID: "dns a.example A port 80"},
		{ID: "dns a.example A port 81"},
		{ID: "dns a.example A"},
		{ID: "dns a.example A @192.0.2.53:53"},
		{ID: "dns a.example AAAA"},
		{ID: "dns a.example SRV"},
		{ID: "dns a.example SRV inet6"},
		{ID: "lua 8", ByPlace: true},
		{ID: "lua 9", ByPlace: true},
		{ID: "http http://127.0.0.1/a"},
		{ID: "file /etc/a.yaml"},
	}

	policy := policytest.Load(t, "policy.lua", src, policy.Options{})

	var got []identity
	for _, source := range policy.Config().Services[0].Sources {
		got = append(got, identity{ID: source.ID, ByPlace: source.ByPlace})
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("sources (-want +got):\n%s", diff)
	}
}

// Lua sources are identified by their position, so the new one takes over the ID and the list of the old one.
func TestAddingASourceBeforeAnotherRemovesNoServer(t *testing.T) {
	const (
		oldSource = `source.lua { every = "5s", function() return { "192.168.0.1:80" } end },`
		newSource = `source.lua { function() return { "192.168.0.2:80" } end },`
	)
	policy := func(sources string) string {
		return `virtual_server "10.0.0.1:80" { check = asked, servers_from = { ` + sources + ` } }`
	}
	policytest.WithActivePolicy(t, policy(oldSource), func(l *policytest.Live) {
		l.Advance(3 * time.Second)

		l.Load(policy(newSource + oldSource))
		l.ExpectMembers("immediately after the reload", "192.168.0.1:80*1")

		l.Advance(3 * time.Second)
		l.ExpectMembers("after both sources have responded", "192.168.0.1:80*1 192.168.0.2:80*1")
	})
}

func TestASourceFunctionThatHangsTimesOutAndKeepsItsList(t *testing.T) {
	policytest.WithActivePolicy(t, polledSourcePolicy, func(l *policytest.Live) {
		l.Advance(3 * time.Second)

		l.RunLua(`hangs = true`)
		l.Advance(10 * time.Second)

		l.Expect("problem", sourceProblem(l), "no answer within 1s")
		l.ExpectMembers("of the last list", "192.168.0.1:80*1")
	})
}
