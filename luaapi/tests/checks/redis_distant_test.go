package checks_test

import (
	"bufio"
	"io"
	"net"
	"testing"

	"luavs/internal/testkit/luatest"
)

// The server responds only when it has the last command, and never gives its run ID, which must fail no check,
// however little time is left. A busy machine may need several attempts.
func TestRedisNamesItsRoleInOneRoundTrip(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ role, lastWord, info, want string }{
		{"master", "server", "$11\r\nrole:master\r\n", "pass"},
		{"replica", "replication", "$33\r\nrole:slave\r\nmaster_link_status:up\r\n", "pass"},
	} {
		addr := luatest.Listener(t, func(conn net.Conn) {
			for lines := bufio.NewScanner(conn); lines.Scan(); {
				if lines.Text() == tt.lastWord {
					io.WriteString(conn, "+PONG\r\n"+tt.info)
				}
			}
		})

		t.Run(tt.role, func(t *testing.T) {
			t.Parallel()
			awaitResult(t, addr, `check.redis { timeout = "200ms", role = "`+tt.role+`" }`, tt.want)
		})
	}
}
