package simulate

import (
	"fmt"
	"testing"
)

// taggedSite is the format of a policy that selects the servers which its check has tagged, or else all. It takes the
// beginning of the check's function. The store counts the calls of the policy function.
const taggedSite = `virtual_server "10.0.0.1:80" {
	name = "web",
	check = { check.tcp { every = "1s", fall = 1 }, check.lua { every = "1m", timeout = "50s", function(rs)
		%s
		rs.tags.is_new = rs.name ~= "old"
		return true
	end } },
	real_server "192.168.0.1:80" { name = "old" },
	real_server "192.168.0.2:80" { name = "a" }, real_server "192.168.0.3:80" { name = "b" }, real_server "192.168.0.4:80" { name = "c" },
	policy = function(vs)
		store.set("calls", store.get("calls", 0) + 1)
		local chosen = {}
		for _, rs in ipairs(vs:up()) do
			if rs.tags.is_new then table.insert(chosen, rs) end
		end
		return #chosen > 0 and chosen or vs:up()
	end,
}`

func TestAfterAReloadThePolicyFunctionWaitsForTheTagsOfLuaChecks(t *testing.T) {
	for _, delay := range []string{``, `sleep "1s"`} {
		runStory(t, fmt.Sprintf(taggedSite, delay), `
			t:load "p.lua"
			t:wait "90s"
			local calls = t:stored "calls"
			t:reload()
			t:wait "2s"
			assert(t:stored "calls" > calls, "the function still waits")
			t:expect("web", { "a", "b", "c" })
			assert(not t:has_served("web", "old"))`)
	}
}

func TestACheckThatHangsAfterAReloadDelaysNeitherDrainsNorFailures(t *testing.T) {
	runStory(t, fmt.Sprintf(taggedSite, `if store.get "hangs" then sleep "45s" end`)+` after("80s", function() store.set("hangs", true) end)`, `
		t:load "p.lua"
		t:wait "81s"
		t:reload()
		local calls = t:stored "calls"
		t:server("a"):drain()
		t:server("b"):refuses()
		t:wait "3s"
		t:expect("web", { "c" }, { within = "100ms" })
		assert(t:stored "calls" == calls, "the function has not waited")
		t:reload()
		t:wait "2500ms"
		assert(t:stored "calls" > calls, "the function still waits")`)
}

func TestThePolicyFunctionDoesNotWaitOnceNoServerIsInRotation(t *testing.T) {
	runStory(t, fmt.Sprintf(taggedSite, `if store.get "hangs" then sleep "45s" end`)+` after("80s", function() store.set("hangs", true) end)`, `
		t:load "p.lua"
		t:wait "81s"
		t:reload()
		for _, name in ipairs { "a", "b", "c" } do t:server(name):refuses() end
		t:expect("web", { "old" }, { within = "2500ms" })`)
}
