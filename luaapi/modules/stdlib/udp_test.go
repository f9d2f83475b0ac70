package stdlib_test

import (
	"net"
	"strings"
	"testing"

	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/servertest"
)

func TestUDP(t *testing.T) {
	parrot := luatest.DatagramServer(t, func(b []byte) []byte { return b })
	mute := luatest.DatagramServer(t, func([]byte) []byte { return nil })
	source := luatest.DatagramServer(t, func(b []byte) []byte { return b[:min(len(b), 1)] })
	luatest.Run(t, func(b *luatest.Bench) {
		for name, addr := range map[string]string{"parrot": parrot, "mute": mute, "source": source} {
			b.Set(name, addr)
		}
	}, []luatest.Case{
		{Name: "a question and its answer", Script: `local s = udp.connect(parrot) print(s:send("a\0b"), #s:receive()) s:close() s:close()`, Want: "true\t3"},
		{Name: "an empty datagram", Script: `local s = udp.connect(parrot) s:send("") print(#s:receive())`, Want: "0"},
		{Name: "one datagram at a time", Script: `local s = udp.connect(parrot) s:send("one") s:send("two") print(s:receive(), s:receive())`, Want: "one\ttwo"},
		{Name: "the largest datagram", Script: `local s = udp.connect(parrot) print(s:send(("x"):rep(65507))) print(#s:receive())`, Want: "true\n65507"},
		{Name: "a datagram larger than there are", Script: `udp.connect(parrot):send(("x"):rep(65536))`, Err: "socket:send: 65536 bytes do not fit in a datagram; the limit is 65535"},
		{Name: "an answer of the size that is taken", Script: `local s = udp.connect(parrot) s:send("abcd") print(s:receive { max = 4 })`, Want: "abcd"},
		{Name: "an answer that is too large", Script: `local s = udp.connect(parrot) s:send("abcde") print(s:receive { max = 4 })`,
			Want: "nil\ta datagram of more than 4 bytes received, which is the limit\tprotocol"},
		{Name: "a server that is silent", Script: `local s = udp.connect(mute) s:send("x") print(s:receive { timeout = "50ms" })`, Want: "nil\tno answer within 50ms\ttimeout"},
		{Name: "a closed port", Script: `local s = udp.connect("127.0.0.1:1") s:send("x") print(s:receive())`, Want: "nil\tconnection refused\trefused"},
		{Name: "a source", Script: `print(tostring(udp.connect(parrot, { source = "127.0.0.9" })):match("^socket to 127"))`, Want: "socket to 127"},
		{Name: "a source that is not ours", Script: `print((select(3, udp.connect(parrot, { source = "192.0.2.1" }))))`, Want: "local"},
		{Name: "an interface that is not there", Script: `print((select(3, udp.connect(parrot, { interface = "none0" }))))`, Want: "local"},
		{Name: "after close", Script: `local s = udp.connect(parrot) s:close() print(s:send("x"))`, Want: "nil\tthe connection is closed\tlocal"},
		{Name: "an unknown option", Script: `udp.connect(parrot):receive { maxx = 1 }`, Err: `unknown field "maxx" (did you mean "max"?)`},
	})
}

func TestUDPWithAFirewallMark(t *testing.T) {
	servertest.AsRoot(t)
	parrot := luatest.DatagramServer(t, func(b []byte) []byte { return b })
	luatest.Run(t, func(b *luatest.Bench) { b.Set("parrot", parrot) }, []luatest.Case{
		{Script: `local s = udp.connect(parrot, { mark = 7 }) s:send("x") print(s:receive())`, Want: "x"},
	})
}

// A socket ignores datagrams that do not come from its server.
func TestUDPSocketIgnoresOtherSenders(t *testing.T) {
	stranger, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer stranger.Close()
	server, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	go func() {
		_, from, err := server.ReadFrom(make([]byte, 10))
		if err == nil {
			stranger.WriteTo([]byte("forged"), from)
			server.WriteTo([]byte("true"), from)
		}
	}()
	b := luatest.New(t)
	b.Set("addr", server.LocalAddr().String())
	if got := b.Must(t, `local s = udp.connect(addr) s:send("x") print(s:receive())`); got != "true" {
		t.Errorf("received %q", got)
	}
}

func TestSourceOfAConnection(t *testing.T) {
	addr := luatest.Listener(t, func(c net.Conn) {
		from, _, _ := strings.Cut(c.RemoteAddr().String(), ":")
		c.Write([]byte(from))
	})
	b := luatest.New(t)
	b.Set("addr", addr)
	if got := b.Must(t, `print(tcp.connect(addr, { source = "127.0.0.9" }):receive("all"))`); got != "127.0.0.9" {
		t.Errorf("connected from %q", got)
	}
}
