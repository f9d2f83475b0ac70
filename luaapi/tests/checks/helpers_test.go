package checks_test

import (
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/policytest"
	"luavs/internal/testkit/servertest"
)

// The helpers in this file run a health check without the engine. They take the check as a Lua expression, such as
// `check.redis { role = "master" }`, and compare results in the form that describeResult returns.

// closedPort is an address at which nothing listens.
const closedPort = "127.0.0.1:1"

// runCheck runs a check once. It extends a timeout of a second or more to a minute, because servers are slow on a busy
// machine. A test that expects a timeout therefore sets one below a second.
func runCheck(t *testing.T, check model.Check, addr string) check.Result {
	t.Helper()
	timeout := check.Timeout
	if timeout >= time.Second {
		timeout = time.Minute
	}
	return policytest.RunCheckWithin(t, check, addr, timeout)
}

// loadAndRunCheck returns the result of one run of a check against the server at addr.
func loadAndRunCheck(t *testing.T, addr, check string) check.Result {
	t.Helper()
	return runCheck(t, policytest.LoadCheck(t, addr, check), addr)
}

// describeResult formats a result as "pass", or else as "OUTCOME CAUSE: REASON". An example of the second form is
// "fail status: 404 Not Found". The outcome of a full server is "busy".
func describeResult(result check.Result) string {
	if result.Outcome == check.Pass {
		return "pass"
	}
	if result.Busy {
		return fmt.Sprintf("busy %s: %s", result.Cause, result.Reason)
	}
	return fmt.Sprintf("%v %s: %s", result.Outcome, result.Cause, result.Reason)
}

// expectResult runs a check against the server at addr, and expects a result that begins with want.
func expectResult(t *testing.T, addr, check, want string) {
	t.Helper()
	result := loadAndRunCheck(t, addr, check)
	policytest.ExpectPrefix(t, check, describeResult(result), want)
}

// A checkCase is a check in Lua, and the beginning of its expected result.
type checkCase struct{ check, want string }

// expectResults calls expectResult for each case, in order.
func expectResults(t *testing.T, addr string, cases []checkCase) {
	t.Helper()
	for _, tt := range cases {
		expectResult(t, addr, tt.check, tt.want)
	}
}

// verifyResult runs a check, and returns an error unless the result begins with want.
func verifyResult(t *testing.T, addr, check, want string) error {
	got := describeResult(loadAndRunCheck(t, addr, check))
	return servertest.Want(strings.HasPrefix(got, want), "%s: got %q, want it to begin with %q", check, got, want)
}

// awaitResult repeats a check until its result begins with want.
func awaitResult(t *testing.T, addr, check, want string) {
	t.Helper()
	servertest.Await(t, func() error { return verifyResult(t, addr, check, want) })
}

// passes returns a readiness condition for [servertest.Server.Start] that holds once the check passes. A test that
// starts a server in this way has therefore also shown that the check can pass.
func passes(t *testing.T, server *servertest.Server, decl string) func() error {
	return func() error {
		result := loadAndRunCheck(t, server.Addr.String(), decl)
		if result.Outcome != check.Pass {
			return errors.New(describeResult(result))
		}
		return nil
	}
}

// awaitOutput waits until a server has printed text at least count times.
func awaitOutput(t *testing.T, server *servertest.Server, text string, count int) {
	t.Helper()
	servertest.Await(t, func() error {
		output := server.Output()
		got := strings.Count(output, text)
		return servertest.Want(got >= count, "the server printed %q %d times, want %d:\n%s", text, got, count, output)
	})
}

// serveCannedResponse starts a TCP server that sends response without waiting for a request, and returns its address.
// The server keeps each connection open until the client closes it.
func serveCannedResponse(t *testing.T, response string) string {
	return luatest.Listener(t, func(conn net.Conn) {
		io.WriteString(conn, response)
		io.Copy(io.Discard, conn)
	})
}
