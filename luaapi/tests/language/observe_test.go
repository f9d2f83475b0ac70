package language_test

import (
	"fmt"
	"testing"

	"luavs/engine/model"
	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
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
	if settings.Handshake != nil {
		text += ", handshakes " + settings.Handshake.ID
	}
	return text
}

func TestObserveHasDefaultsAndProbesOnlyTCP(t *testing.T) {
	tests := []struct{ fields, want string }{
		{`observe = false`, "off"},
		{`observe = true`, "timeout 100ms, max 50%, probe tcp within 1s"},
		{`observe = { handshakes = true, probe = false }`, "timeout 100ms, max 50%, handshakes tcp"},
		{`observe = {}`, "timeout 100ms, max 50%, probe tcp within 1s"},
		{`observe = true, protocol = "udp"`, "timeout 100ms, max 50%"},
		{`observe = { timeout = "1s", max = "25%", probe = false }`, "timeout 1s, max 25%"},
	}
	const template = `virtual_server "10.0.0.1:80" { %s, real_server "192.168.0.1:80" }`
	for _, tt := range tests {
		policy := policytest.Load(t, "policy.lua", fmt.Sprintf(template, tt.fields), policy.Options{})

		got := describeObserve(policy.Config().Services[0])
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
		policy := policytest.Load(t, "policy.lua", fmt.Sprintf(template, tt.check), policy.Options{})

		server := policy.Config().Services[0].Servers[0]
		if got := server.Checks[0].OnDemand; got != tt.wantOnDemand {
			t.Errorf("%s: OnDemand is %v, want %v", tt.check, got, tt.wantOnDemand)
		}
	}
}
