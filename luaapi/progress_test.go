package luaapi

import (
	"fmt"
	"io"
	"net"
	"testing"
	"time"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/checks/checktest"
	"luavs/luaapi/scripttest"
)

func TestReasonOfACheckThatIsLate(t *testing.T) {
	mute := scripttest.Listener(t, func(c net.Conn) {
		io.WriteString(c, "22")
		io.Copy(io.Discard, c)
	})
	silent := scripttest.DatagramServer(t, func([]byte) []byte { return nil })
	for _, c := range []struct{ addr, check, want string }{
		{mute, `check.nntp { timeout = %q }`, "no answer within 400ms (connected to " + mute + ", 2 bytes received, not enough: \"22\")"},
		{mute, `check.lua { timeout = %q, function(rs) try(tcp.connect(rs.addr)):starttls { timeout = "1h" } end }`, "no answer within 400ms (connected to " + mute + ", no TLS handshake)"},
		{silent, `check.ntp { timeout = %q }`, "no answer within 400ms (no response from " + silent + ")"},
		{mute, `check.lua { timeout = %q, function(rs) sleep("1h") end }`, "the check's function did not finish in time"},
	} {
		t.Run(c.check, func(t *testing.T) {
			t.Parallel()
			want := checktest.Fail(check.Timeout, c.want)
			got := checktest.WithTimeoutFor(want, func(limit time.Duration) checks.Result {
				return runCheckWithin(t, loadCheck(t, c.addr, fmt.Sprintf(c.check, limit)), c.addr, limit)
			})
			checktest.ExpectBut(t, got, want)
		})
	}
}
