package checks_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
)

func TestEachCheckOverTCPObeysConnectTimeout(t *testing.T) {
	t.Parallel()
	silent := checktest.Full(t).String()
	for _, kind := range []string{"tcp", "tls", "http", "https", "grpc", "mysql", "redis", "smtp", "ldap"} {
		check := fmt.Sprintf(`check.%s { connect_timeout = "50ms", timeout = "1m" }`, kind)

		result := loadAndRunCheck(t, silent, check)

		policytest.ExpectContains(t, check, result.Reason, "no answer within 50ms")
	}
}

func TestAConnectedCheckOutlastsConnectTimeout(t *testing.T) {
	t.Parallel()
	mute := checktest.Serve(t, checktest.Hold).String()
	for _, kind := range []string{"http", "tls", "redis"} {
		declared := policytest.LoadCheck(t, mute, fmt.Sprintf(`check.%s { connect_timeout = "1s", timeout = "1m" }`, kind))

		result := policytest.RunCheckWithin(t, declared, mute, 1500*time.Millisecond)

		if strings.Contains(result.Reason, "within 1s") && result.Contact == check.Accepted {
			t.Errorf("check.%s: %s", kind, result.Reason)
		}
	}
}

func TestConnectTimeoutMustBeShorterThanTimeout(t *testing.T) {
	for _, kind := range []string{"tcp", "redis"} {
		src := fmt.Sprintf(`local c = check.%s { connect_timeout = 3 }`, kind)

		policytest.ExpectLoadError(t, src, policy.Options{}, "3s is not shorter than timeout = 3s")
	}
}

func TestADefinedCheckKeepsItsOwnConnectTimeoutField(t *testing.T) {
	const check = `(function()
		check.define("own", { connect_timeout = 1 }, function(rs, o)
			return o.connect_timeout == 500 and o.route == nil
		end)
		return check.own { connect_timeout = 500 }
	end)()`

	expectResult(t, closedPort, check, "pass")
}

func TestChecksOverUDPRejectConnectTimeout(t *testing.T) {
	for _, format := range append([]string{`check.dns { %s }`}, udpChecks...) {
		check := fmt.Sprintf(format, `connect_timeout = "50ms"`)

		policytest.ExpectLoadError(t, "local c = "+check, policy.Options{}, "connect_timeout")
	}
}
