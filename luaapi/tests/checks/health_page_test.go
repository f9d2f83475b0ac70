package checks_test

import (
	"net/netip"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
)

func TestOnlyAnHTTPCheckOnTheClientsPortIsAHealthPage(t *testing.T) {
	for check, want := range map[string]bool{
		`check.http {}`:                       true,
		`check.https { path = "/healthz" }`:   true,
		`check.http { port = 80 }`:            true,
		`check.http { port = 8008 }`:          false,
		`check.http { addr = "192.168.0.2" }`: false,
		`check.http { rules = "keepalived" }`: false,
		`check.tcp {}`:                        false,
	} {
		got := policytest.LoadCheck(t, "192.168.0.1:80", check).IsHealthPage
		if got != want {
			t.Errorf("%s: IsHealthPage is %v, want %v", check, got, want)
		}
	}
}

func TestACheckForThePrimaryWaitsOneSecond(t *testing.T) {
	for check, want := range map[string]time.Duration{
		`check.redis { role = "primary" }`:                             time.Second,
		`check.postgresql { user = "health", role = "primary" }`:       time.Second,
		`check.redis { role = "primary", timeout = "2s" }`:             2 * time.Second,
		`check.redis { role = "primary", connect_timeout = "2s" }`:     3 * time.Second,
		`check.http { path = "/primary" }, policy = policy.primary {}`: time.Second,
		`check.http { timeout = "2s" }, policy = policy.primary {}`:    2 * time.Second,
		`check.http {}, policy = policy.standard {}`:                   3 * time.Second,
		`check.redis { role = "replica" }`:                             3 * time.Second,
	} {
		got := policytest.LoadCheck(t, "192.168.0.1:80", check).Timeout
		if got != want {
			t.Errorf("%s: the timeout is %v, want %v", check, got, want)
		}
	}
}

func TestAServerThatJoinsAPrimaryPolicyHasTheShortTimeout(t *testing.T) {
	const src = `virtual_server "10.0.0.1:80" { check = check.tcp {}, policy = policy.primary {}, real_server "192.168.0.1:80" }`
	service := policytest.Load(t, "policy.lua", src, policy.Options{}).Config().Services[0]

	server, err := service.Joining(model.DynamicServer{Addr: netip.MustParseAddrPort("192.168.0.2:80"), Weight: 1})

	if err != nil || server.Checks[0].Timeout != time.Second {
		t.Errorf("got %+v and the error %v, want a timeout of 1s", server.Checks, err)
	}
}

func TestChecksInLuaWaitThreeSecondsUnlessTheyUseUDP(t *testing.T) {
	for check, want := range map[string]time.Duration{
		`check.lua { function() return true end }`: 3 * time.Second,
		`check.smtp {}`:                   3 * time.Second,
		`check.sip { transport = "tcp" }`: 3 * time.Second,
		`check.sip {}`:                    time.Second,
		`check.ntp {}`:                    time.Second,
	} {
		got := policytest.LoadCheck(t, "192.168.0.1:80", check).Timeout
		if got != want {
			t.Errorf("%s: the timeout is %v, want %v", check, got, want)
		}
	}
}
