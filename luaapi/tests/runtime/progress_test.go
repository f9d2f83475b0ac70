package runtime_test

import (
	"fmt"
	"io"
	"net"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/policytest"
)

func TestALuaCheckThatTimesOutSaysHowFarItGot(t *testing.T) {
	stalledTCP := luatest.Listener(t, func(conn net.Conn) {
		io.WriteString(conn, "22")
		io.Copy(io.Discard, conn)
	})
	silentUDP := luatest.DatagramServer(t, func([]byte) []byte { return nil })

	// In each declaration, %q stands for the timeout.
	tests := []struct{ name, addr, declaration, wantReason string }{
		{
			name:        "an incomplete greeting",
			addr:        stalledTCP,
			declaration: `check.nntp { timeout = %q }`,
			wantReason:  `no answer within 400ms (connected to ` + stalledTCP + `, 2 bytes received, not enough: "22")`,
		},
		{
			name: "no TLS handshake",
			addr: stalledTCP,
			declaration: `check.lua { timeout = %q, function(rs)
			  local conn = try(tcp.connect(rs.addr))
			  conn:starttls { timeout = "1h" }
			end }`,
			wantReason: "no answer within 400ms (connected to " + stalledTCP + ", no TLS handshake)",
		},
		{
			name:        "no datagram",
			addr:        silentUDP,
			declaration: `check.ntp { timeout = %q }`,
			wantReason:  "no answer within 400ms (no response from " + silentUDP + ")",
		},
		{
			name:        "no network activity",
			addr:        stalledTCP,
			declaration: `check.lua { timeout = %q, function(rs) sleep("1h") end }`,
			wantReason:  "the check's function did not finish in time",
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			want := checktest.Fail(check.Timeout, tt.wantReason)

			// On a busy machine the check may time out at an earlier step, so WithTimeoutFor retries with more time.
			got := checktest.WithTimeoutFor(want, func(timeout time.Duration) check.Result {
				loaded := policytest.LoadCheck(t, tt.addr, fmt.Sprintf(tt.declaration, timeout))
				return policytest.RunCheckWithin(t, loaded, tt.addr, timeout)
			})

			checktest.ExpectBut(t, got, want)
		})
	}
}
