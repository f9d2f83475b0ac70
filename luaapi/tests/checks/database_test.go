package checks_test

import (
	"strings"
	"sync"
	"testing"

	"luavs/internal/testkit/policytest"
	"luavs/internal/testkit/servertest"
)

// The tests of MySQL and PostgreSQL share the helpers in this file.

// noRow is the result of a check whose statement succeeds without returning a row.
const noRow = "fail verdict: query: no row"

// execSQL executes an administrative statement by running a check that has it as its query, so that the tests need no
// other client. Such a statement returns no row, so the check fails with noRow if the statement has worked.
func execSQL(t *testing.T, addr, check string) {
	t.Helper()
	expectResult(t, addr, check, noRow)
}

// occupyConnections keeps count runs of a slow check connected to the server until the test ends. It returns at once,
// so the caller must wait until the server is full. A run that ends or is refused is repeated, whatever its result.
// runCheck never fails the test, so it is safe in these goroutines.
func occupyConnections(t *testing.T, addr string, count int, check string) {
	t.Helper()
	slowCheck := policytest.LoadCheck(t, addr, check)

	var runs sync.WaitGroup
	t.Cleanup(runs.Wait)
	for range count {
		runs.Go(func() {
			for t.Context().Err() == nil {
				runCheck(t, slowCheck, addr)
			}
		})
	}
}

// A logMarker is a check that makes a server log a line with a known text. A test writes markers to the log to find
// out what the server logged between them. The check must cause exactly one line, since further ones could arrive late.
type logMarker struct{ check, text string }

// write runs the marker's check and waits for its line, by which time all earlier lines have arrived too.
func (m logMarker) write(t *testing.T, server *servertest.Server) {
	t.Helper()
	before := strings.Count(server.Output(), m.text)
	loadAndRunCheck(t, server.Addr.String(), m.check)
	awaitOutput(t, server, m.text, before+1)
}

// expectNothingLogged expects that a check passes without making the server log anything.
func expectNothingLogged(t *testing.T, server *servertest.Server, check string, marker logMarker) {
	t.Helper()
	addr := server.Addr.String()
	loaded := policytest.LoadCheck(t, addr, check)
	marker.write(t, server)
	start := len(server.Output())

	// Whether a server complains about a closed connection can depend on timing, so one run would prove little.
	const runs = 10
	for range runs {
		result := runCheck(t, loaded, addr)
		policytest.ExpectPrefix(t, check, describeResult(result), "pass")
	}
	marker.write(t, server)

	firstLine, _, _ := strings.Cut(server.Output()[start:], "\n")
	if !strings.Contains(firstLine, marker.text) {
		t.Errorf("%s: the server logged %q, want nothing", check, firstLine)
	}
}
