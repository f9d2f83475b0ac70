package checks_test

import (
	"testing"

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
