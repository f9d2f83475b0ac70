package stdlib_test

import (
	"io"
	"net"
	"testing"

	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/servertest"
)

// proxyThatReplies returns the address of a server that sends the next reply whenever it has received something. After
// one more message, it hangs up.
func proxyThatReplies(t *testing.T, replies ...string) string {
	return luatest.Listener(t, func(conn net.Conn) {
		message := make([]byte, 64<<10)
		for _, reply := range replies {
			conn.Read(message)
			io.WriteString(conn, reply)
		}
		conn.Read(message)
		// Unread data would turn a plain close into a reset.
		conn.(*net.TCPConn).CloseWrite()
		io.Copy(io.Discard, conn)
	})
}

// With the cause "local", a check would have an unknown outcome, and a broken tunnel would keep its clients.
func TestTheFailureOfAProxyIsNotBlamedOnTheDirector(t *testing.T) {
	const noLogin, wantsLogin, hostUnreachable = "\x05\x00", "\x05\x02", "\x05\x04\x00\x01"
	var cases []luatest.Case
	for _, tt := range []struct{ name, proxy, more, want string }{
		{name: "a refused request", proxy: "socks5://" + proxyThatReplies(t, noLogin, hostUnreachable), want: "protocol"},
		{name: "a refused method", proxy: "socks5://" + proxyThatReplies(t, "\x05\xff"), want: "protocol"},
		{name: "a refused login", proxy: "socks5://a:b@" + proxyThatReplies(t, wantsLogin, "\x01\x01"), want: "protocol"},
		{name: "another protocol", proxy: "socks5://" + proxyThatReplies(t, "SSH-2.0"), want: "protocol"},
		{name: "a hang-up at once", proxy: "socks5://" + proxyThatReplies(t), want: "protocol"},
		{name: "a hang-up after the greeting", proxy: "socks5://" + proxyThatReplies(t, noLogin), want: "protocol"},
		{name: "a hang-up during TLS", proxy: "https://" + proxyThatReplies(t), want: "protocol"},
		{name: "a closed port", proxy: "socks5://" + servertest.Port(t).String(), want: "refused"},
		{name: "a fault of the director", proxy: "socks5://" + proxyThatReplies(t), more: `source = "192.0.2.1"`, want: "local"},
	} {
		script := `print((select(3, http.get("http://127.0.0.1:1/", { proxy = "` + tt.proxy + `", ` + tt.more + ` }))))`
		cases = append(cases, luatest.Case{Name: tt.name, Script: script, Want: tt.want})
	}
	luatest.Run(t, func(*luatest.Bench) {}, cases)
}
