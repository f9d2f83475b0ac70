package checks_test

import (
	"testing"

	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/policytest"
	"luavs/internal/testkit/servertest"
)

// A timeout has the same cause for a slow and for a dead server, so fail_open depends on this fact.
func TestChecksKnowWhetherTheServerAcceptedTheConnection(t *testing.T) {
	servers := map[string]struct {
		addr             string
		responds, isLate bool
	}{
		"silent":      {checktest.Serve(t, checktest.Hold).String(), true, true},
		"wrong":       {checktest.Serve(t, checktest.Greets("not what was asked\r\n\r\n", checktest.Hold)).String(), true, false},
		"unreachable": {checktest.Full(t).String(), false, false},
		"closed":      {servertest.Port(t).String(), false, false},
	}
	for _, declaration := range []string{
		`check.http {}`,
		`check.https {}`,
		`check.tcp { expect = "ready" }`,
		`check.lua { function(rs) return try(http.get("http://" .. rs.addr)).ok end }`,
		`check.lua { function(rs) return try(http.get("https://" .. rs.addr)).ok end }`,
		`check.lua { function(rs) return try(tcp.connect(rs.addr)):expect "ready" end }`,
	} {
		for name, server := range servers {
			t.Run(declaration+" "+name, func(t *testing.T) {
				t.Parallel()
				check := policytest.LoadCheck(t, server.addr, declaration)
				// On a busy machine, the timeout may come before the connection.
				servertest.Await(t, func() error {
					got := policytest.RunCheckWithin(t, check, server.addr, checktest.Short)
					isRight := got.IsLateOrWrong() == server.responds && got.IsLate() == server.isLate
					return servertest.Want(isRight, "got %+v, want %+v", got, server)
				})
			})
		}
	}
}
