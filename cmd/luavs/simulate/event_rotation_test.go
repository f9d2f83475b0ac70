package simulate

import (
	"fmt"
	"testing"
)

func TestAHandlerSeesTheRotationThatHasResultedFromItsEvent(t *testing.T) {
	const policy = `virtual_server "10.0.0.1:80" {
		check = check.tcp {}, policy = %s,
		real_server "192.168.0.1:80", real_server "192.168.0.2:80" { name = "b" },
	}
	on({ "up", "down" }, function(ev)
		store.set("seen", ("%%s %%d %%s"):format(ev.kind, #ev.service.members, tostring(ev.server.serving)))
	end)`
	for _, function := range []string{
		`nil`,
		`policy.standard {}`,
		`function(vs) sleep "20ms" return vs:up() end`,
		`{ every = "1s", decide = function(vs) local up = vs:up() sleep "2s" return up end }`,
	} {
		runStory(t, fmt.Sprintf(policy, function), `
			t:allow_raised_errors() -- The end of the test may cancel the function.
			t:load "p.lua"
			t:wait "1m"
			t:server("b"):refuses()
			t:wait "1m"
			assert(t:stored "seen" == "down 1 false", t:stored "seen")
			t:server("b"):recovers()
			t:wait "1m"
			assert(t:stored "seen" == "up 2 true", t:stored "seen")`)
	}
}

func TestHandlersRunInOrderAlthoughThePolicyFunctionHangs(t *testing.T) {
	runStory(t, `virtual_server "10.0.0.1:80" {
		check = check.tcp { every = "1s" }, real_server "192.168.0.1:80", real_server "192.168.0.2:80" { name = "b" },
		policy = { every = "1s", decide = function(vs) if store.get "hangs" then sleep "24h" end return vs:up() end },
	}
	after("30s", function() store.set("hangs", true) end)
	on({ "up", "down" }, function(ev) if store.get "hangs" then store.set("seen", store.get("seen", "") .. ev.kind) end end)`, `
		t:allow_raised_errors()
		t:load "p.lua"
		t:wait "1m"
		t:server("b"):refuses()
		t:wait "5s"
		t:server("b"):recovers()
		t:wait "30s"
		assert(t:stored "seen" == "downup", t:stored "seen")`)
}
