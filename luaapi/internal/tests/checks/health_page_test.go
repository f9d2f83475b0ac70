package checks_test

import (
	"testing"
	"time"

	"luavs/luaapi/internal/policytest"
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
		`check.redis { role = "primary" }`:                       time.Second,
		`check.postgresql { user = "health", role = "primary" }`: time.Second,
		`check.redis { role = "primary", timeout = "2s" }`:       2 * time.Second,
		`check.redis { role = "replica" }`:                       3 * time.Second,
	} {
		got := policytest.LoadCheck(t, "192.168.0.1:80", check).Timeout
		if got != want {
			t.Errorf("%s: the timeout is %v, want %v", check, got, want)
		}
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
