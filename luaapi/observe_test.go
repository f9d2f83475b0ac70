package luaapi

import (
	"fmt"
	"testing"

	"luavs/engine/model"
)

// The field observe enables passive health checking. LuaVS suspects a server that does not answer its clients, takes
// it out of rotation, and runs its checks ahead of their schedule.

// describeObserve returns the settings of passive health checking in the form that the test below expects.
func describeObserve(service model.Service) string {
	settings := service.Observe
	if settings == nil {
		return "off"
	}
	text := fmt.Sprintf("timeout %v, max %v%%", settings.Patience, settings.Percent)
	if settings.Port != nil {
		text += fmt.Sprintf(", probe %s within %v", settings.Port.ID, settings.Port.Timeout)
	}
	return text
}

func TestObserveHasDefaultsAndProbesOnlyTCP(t *testing.T) {
	tests := []struct{ fields, want string }{
		{`observe = false`, "off"},
		{`observe = true`, "timeout 100ms, max 50%, probe tcp within 1s"},
		{`observe = {}`, "timeout 100ms, max 50%, probe tcp within 1s"},
		{`observe = true, protocol = "udp"`, "timeout 100ms, max 50%"},
		{`observe = { timeout = "1s", max = "25%", probe = false }`, "timeout 1s, max 25%"},
	}
	for _, tt := range tests {
		got := describeObserve(loadLetterService(t, tt.fields))

		if got != tt.want {
			t.Errorf("%s: got %q, want %q", tt.fields, got, tt.want)
		}
	}
}

// A check may run ahead of its schedule only if it is cheap, has no side effects and runs at an interval. A check that
// is written in Lua must also use the server's own port, because the engine cannot see where it connects.
func TestOnlyHarmlessChecksRunOnDemand(t *testing.T) {
	tests := []struct {
		check        string
		wantOnDemand bool
	}{
		{`check.tcp {}`, true},
		{`check.http { port = 81 }`, true},
		{`check.http { via = "service" }`, true},
		{`check.redis {}`, true},
		{`check.redis { port = 81 }`, false},
		{`check.redis { cron = "0 * * * *" }`, false},
		{`check.http { cron = "0 * * * *" }`, false},
		{`check.agent { port = 81 }`, false},
		{`check.exec { "/bin/true" }`, false},
		{`check.file { path = "/run/ready", want = "present" }`, false},
		{`check.ttl { ttl = "30s" }`, false},
		{`check.process "haproxy"`, false},
		{`check.custom {}`, false},
		{`check.lua { function() return true end }`, false},
	}
	const template = `
check.define("custom", {}, function() return true end)
virtual_server "10.0.0.1:80" { check = %s, real_server "192.168.0.1:80" }`
	for _, tt := range tests {
		policy := load(t, "policy.lua", fmt.Sprintf(template, tt.check), Options{})

		server := policy.Config().Services[0].Servers[0]
		if got := server.Checks[0].OnDemand; got != tt.wantOnDemand {
			t.Errorf("%s: OnDemand is %v, want %v", tt.check, got, tt.wantOnDemand)
		}
	}
}

// The floor is the number of servers and the total weight that must stay in rotation, whichever servers are suspected.
func TestADecisionHasTheFloorThatItsPolicyImplies(t *testing.T) {
	// The servers are in the notation of decisionCase: a letter, a weight, and "-" for a server that is down.
	const (
		allUp   = "a1 b1 c1 d1 e1"
		twoDown = "a1 b1 c1 d1- e1-"
	)
	tests := []struct {
		policy, servers string
		want            model.Floor
	}{
		{`function(vs) return vs:up(), { keep = 2, keep_weight = 7 } end`, allUp, model.Floor{Servers: 2, Weight: 7}},
		{`policy.standard { minimum_up = 4 }`, allUp, model.Floor{Servers: 4, Weight: 1}},
		{`policy.standard { max_ejection = "20%" }`, allUp, model.Floor{Servers: 4, Weight: 1}},
		{`policy.standard { panic = "70%" }`, allUp, model.Floor{Servers: 4, Weight: 1}},
		{`policy.standard { panic = "70%" }`, twoDown, model.Floor{Servers: 5, Weight: 1}},
		{`policy.standard { quorum = 4, hysteresis = 1 }`, allUp, model.Floor{Weight: 3}},
		{`policy.standard { quorum = 4 }`, twoDown, model.Floor{}},
		{
			policy:  `policy.weighted { function() return 100 end, over = policy.standard { quorum = 4 } }`,
			servers: "a1 b1 c2 d5 e5",
			want:    model.Floor{Servers: 3},
		},
		{
			policy:  `policy.blue_green { blue = { a, b, c }, green = { d, e }, active = "blue", minimum_up = 2 }`,
			servers: allUp,
			want:    model.Floor{Servers: 2},
		},
	}
	for _, tt := range tests {
		service := loadLetterService(t, "policy = "+tt.policy)
		view := letterView(t, service, tt.servers, "")

		got := mustDecide(t, service, view).Floor

		if got != tt.want {
			t.Errorf("%s with %s: got %+v, want %+v", tt.policy, tt.servers, got, tt.want)
		}
	}
}
