package policytest

import (
	"context"
	"fmt"
	"net/netip"
	"reflect"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/checks/poller"
	"luavs/engine/model"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
	"luavs/luaapi/policy"
)

// LoadCheck loads a policy in which the server at addr has the given check, and returns that check. The seed
// gives its requests the same nonces as in a recording.
func LoadCheck(t *testing.T, addr, check string) model.Check {
	t.Helper()
	src := fmt.Sprintf(`math.randomseed(1) virtual_server "10.0.0.1:80" { check = %s, real_server %q }`, check, addr)
	config := Load(t, "policy.lua", src, policy.Options{}).Config()
	return config.Services[0].Servers[0].Checks[0]
}

// DeclaredCheck is LoadCheck for tests that only inspect the settings of the check.
func DeclaredCheck(t *testing.T, check string) model.Check {
	t.Helper()
	return LoadCheck(t, "192.168.0.1:80", check)
}

// Hosts is the number of places in which a protocol check can run: the poller, and its policy.
const Hosts = 2

// IsPolled reports whether the poller runs a check that is written in Lua.
func IsPolled(check model.Check) bool {
	return policy.IsScript(check.Probe) && poller.NewPoller().Takes(check.Probe)
}

// RunCheckWithin runs a check with the given timeout instead of its own. A check with two [Hosts] runs on both, and the
// test fails unless they have the same result. They get further attempts, because a server may change between the runs.
func RunCheckWithin(t *testing.T, decl model.Check, addr string, timeout time.Duration) check.Result {
	t.Helper()
	if !IsPolled(decl) {
		return runDirectly(t, decl, addr, timeout)
	}

	var polled check.Result
	servertest.Await(t, func() error {
		polled = checktest.Ask(t, decl.Probe, netip.MustParseAddrPort(addr), timeout)
		direct := runDirectly(t, decl, addr, timeout)
		isSame := reflect.DeepEqual(polled, direct)
		return servertest.Want(isSame, "%s: got %#v on the poller, and %#v in its policy", decl.ID, polled, direct)
	})
	return polled
}

// runDirectly runs a check once, by its method Check.
func runDirectly(t *testing.T, decl model.Check, addr string, timeout time.Duration) check.Result {
	ctx, cancel := context.WithTimeoutCause(t.Context(), timeout, fmt.Errorf("no answer within %v", timeout))
	defer cancel()

	target := check.Target{Addr: netip.MustParseAddrPort(addr), Service: "tcp 10.0.0.1:80"}
	result := decl.Probe.Check(ctx, target)
	if result.Response == nil {
		return result
	}
	decl.Timeout = timeout
	return decl.Evaluate(t.Context(), target, result)
}
