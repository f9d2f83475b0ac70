package stdlib_test

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"testing"

	"luavs/internal/testkit/luatest"
	"luavs/luaapi/lua/vm"
)

func TestTCP(t *testing.T) {
	parrot := luatest.Listener(t, func(c net.Conn) { io.Copy(c, c) })
	mail := luatest.Listener(t, func(c net.Conn) {
		io.WriteString(c, "220-mail\r\n220 ready\r\n")
		buf := make([]byte, 6)
		io.ReadFull(c, buf)
		if string(buf) == "QUIT\r\n" {
			io.WriteString(c, "221 bye\r\n")
		}
	})
	mute := luatest.Listener(t, func(c net.Conn) { io.Copy(io.Discard, c) })
	reset := luatest.Listener(t, func(c net.Conn) {
		c.Read(make([]byte, 1))
		c.(*net.TCPConn).SetLinger(0)
	})
	lines, endless := luatest.TextServer(t, "one\r\ntwo\nthree"), luatest.Listener(t, func(c net.Conn) {
		for {
			if _, err := io.WriteString(c, strings.Repeat("x", 1000)); err != nil {
				return
			}
		}
	})
	luatest.Run(t, func(b *luatest.Bench) {
		for name, addr := range map[string]string{"parrot": parrot, "mail": mail, "mute": mute, "reset": reset, "lines": lines, "endless": endless} {
			b.Set(name, addr)
		}
	}, []luatest.Case{
		{Name: "a dialogue", Script: `
			local c = assert(tcp.connect(mail))
			print(c:receive("line"), c:receive("line"))
			print(c:send("QUIT\r\n"), c:receive("line"), c:receive("line"))
			c:close()
			c:close()`,
			Want: "220-mail\t220 ready\ntrue\t221 bye\tnil\tthe server closed the connection; 0 bytes received\tprotocol"},
		{Name: "lines, and what is left", Script: `local c = tcp.connect(lines) print(c:receive("line"), c:receive("line")) print(c:receive("line")) print(c:receive("all"))`,
			Want: "one\ttwo\nnil\tthe server closed the connection; 5 bytes received\tprotocol\nthree"},
		{Name: "a number of bytes", Script: `local c = tcp.connect(lines) print(c:receive(2), c:receive(1), #c:receive("all"))`, Want: "on\te\t11"},
		{Name: "all of nothing", Script: `local c = tcp.connect(lines) c:receive("all") print(#c:receive("all"))`, Want: "0"},
		{Name: "what is sent comes back", Script: `local c = tcp.connect(parrot) c:send("a\0b") print(#c:receive(3))`, Want: "3"},
		{Name: "expect a text", Script: `local c = tcp.connect(mail) print((c:expect("ready"))) print((c:receive(2)) == "\r\n")`, Want: "220-mail\r\n220 ready\ntrue"},
		{Name: "a text is no pattern", Script: `local c = tcp.connect(parrot) c:send("a.c abc a.") print(c:expect("a."), c:expect("a."))`, Want: "a.\tc abc a."},
		{Name: "expect a regular expression", Script: `local c = tcp.connect(mail) print((c:expect("(?m)^220 .*\n", { re = true })))`, Want: "220-mail\r\n220 ready\r\n"},
		{Name: "a wrong regular expression", Script: `tcp.connect(mail):expect("(", { re = true })`, Err: "connection:expect: error parsing regexp"},
		{Name: "nothing expected", Script: `tcp.connect(mail):expect("")`, Err: "want a string to wait for, got an empty one"},
		{Name: "an expectation that fails keeps what came", Script: `local c = tcp.connect(lines) print(c:expect("four")) print(c:receive("line"))`,
			Want: "nil\tthe server closed the connection; 14 bytes received\tprotocol\none"},
		{Name: "a text that comes too late", Script: `local c = tcp.connect(lines) print(c:expect("three", { max = 8 }))`, Want: "nil\t8 bytes received without it, which is the limit\tprotocol"},
		{Name: "no line in all the buffer", Script: `print(tcp.connect(endless):receive("line"))`, Want: "nil\t65536 bytes received without it, which is the limit\tprotocol"},
		{Name: "no end in all the buffer", Script: `print(tcp.connect(endless):receive("all"))`, Want: "nil\t65536 bytes received without it, which is the limit\tprotocol"},
		{Name: "as much as the buffer holds", Script: `print(#tcp.connect(endless):receive(65536))`, Want: "65536"},
		{Name: "a server that is silent", Script: `local c = tcp.connect(mute) print(c:receive("line", { timeout = "50ms" })) print(c:expect("x", { timeout = 0.05 }))`,
			Want: "nil\tno answer within 50ms; 0 bytes received\ttimeout\nnil\tno answer within 50ms; 0 bytes received\ttimeout"},
		{Name: "after a timeout the connection is good", Script: `local c = tcp.connect(parrot) c:receive(1, { timeout = "20ms" }) c:send("x") print(c:receive(1))`, Want: "x"},
		{Name: "a reset", Script: `local c = tcp.connect(reset) c:send("x") print((select(2, c:receive(1))):match("connection reset"))`, Want: "connection reset"},
		{Name: "a closed port", Script: `print((select(2, tcp.connect("127.0.0.1:1"))):match("connection refused"))`, Want: "connection refused"},
		{Name: "after close", Script: `local c = tcp.connect(parrot) c:close() print(c:send("x")) print(c:receive(1))`, Want: "nil\tthe connection is closed\tlocal\nnil\tthe connection is closed\tlocal"},
		{Name: "an amount that is none", Script: `tcp.connect(parrot):receive(0)`, Err: `connection:receive: argument 1: want a number of bytes from 1 to 65536, "line" or "all", got 0`},
		{Name: "an unknown method", Script: `tcp.connect(parrot):recieve(1)`, Err: `a connection has no field "recieve" (did you mean "receive"?)`},
		{Name: "a field", Script: `tcp.connect(parrot).x = 1`, Err: `a connection has no field "x" to write`},
	})
}

// A send to a server that does not read ends at its timeout.
func TestTCPSendToAServerThatDoesNotRead(t *testing.T) {
	release := make(chan struct{})
	b := luatest.New(t)
	b.Set("deaf", luatest.Listener(t, func(net.Conn) { <-release }))
	got := b.Must(t, `
		local c, text = tcp.connect(deaf), ("x"):rep(1e6)
		for i = 1, 100 do
			local ok, why = c:send(text, { timeout = "50ms" })
			if not ok then print(why) break end
		end`)
	close(release)
	if want := "no answer within 50ms"; got != want {
		t.Errorf("printed %q, want %q", got, want)
	}
}

// ends reports the end of each connection to a server.
func ends(t *testing.T) (addr string, ended <-chan struct{}) {
	done := make(chan struct{}, 10)
	addr = luatest.Listener(t, func(c net.Conn) {
		io.Copy(io.Discard, c)
		c.Close()
		done <- struct{}{}
	})
	return addr, done
}

func TestConnectionsEndWithTheirTask(t *testing.T) {
	addr, ended := ends(t)
	b := luatest.New(t)
	b.Set("addr", addr)
	b.Must(t, `kept = tcp.connect(addr)`)
	<-ended
	if got := b.Must(t, `print(kept:send("x"))`); got != "nil\tthe connection is closed\tlocal" {
		t.Errorf("printed %q", got)
	}
}

func TestConnectionsEndWithTheVM(t *testing.T) {
	addr, ended := ends(t)
	b := luatest.New(t)
	b.Set("addr", addr)
	begun := make(chan struct{})
	b.VM.State().SetGlobal("pause", luatest.Pause(b.VM.State(), begun, nil))
	done := make(chan error, 1)
	go func() {
		_, err := b.Run(t, context.Background(), `local c = tcp.connect(addr) pause()`)
		done <- err
	}()
	<-begun
	if err := b.VM.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	<-ended
	if err := <-done; !errors.Is(err, vm.ErrClosed) {
		t.Errorf("error %v, want ErrClosed", err)
	}
}

// openFiles counts the file descriptors of the test.
func openFiles(t *testing.T) int {
	entries, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		t.Fatal(err)
	}
	return len(entries)
}

// A task that opens and closes connections one after the other keeps none.
func TestClosedConnectionsAreForgotten(t *testing.T) {
	addr, ended := ends(t)
	b := luatest.New(t)
	b.Set("addr", addr)
	b.Must(t, `tcp.connect(addr):close()`)
	<-ended
	begun, goOn := make(chan struct{}), make(chan struct{})
	b.VM.State().SetGlobal("pause", luatest.Pause(b.VM.State(), begun, goOn))
	before := openFiles(t)
	done := make(chan error, 1)
	go func() {
		_, err := b.Run(t, context.Background(), `for i = 1, 50 do assert(tcp.connect(addr)):close() end pause()`)
		done <- err
	}()
	for range 50 {
		<-ended
	}
	<-begun
	if after := openFiles(t); after > before {
		t.Errorf("%d files are open, %d before", after, before)
	}
	close(goOn)
	if err := <-done; err != nil {
		t.Error(err)
	}
}

func TestAConnectionServesOneTaskAtATime(t *testing.T) {
	begun := make(chan struct{})
	b := luatest.New(t)
	b.Set("addr", luatest.Listener(t, func(c net.Conn) {
		io.ReadFull(c, make([]byte, 1))
		close(begun)
		io.Copy(io.Discard, c)
	}))
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() {
		_, err := b.Run(t, ctx, `conn = tcp.connect(addr) conn:send("x") conn:receive(1, { timeout = "1h" })`)
		done <- err
	}()
	<-begun
	_, err := b.Run(t, t.Context(), `conn:receive(1)`)
	if want := "the connection is in use by another task"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("error %v, want one with %s", err, want)
	}
	cancel()
	if err := <-done; !errors.Is(err, vm.ErrCanceled) {
		t.Errorf("error %v, want ErrCanceled", err)
	}
}

func TestOpenConnectionsAreBounded(t *testing.T) {
	b := luatest.New(t)
	b.Host.Limits.Sockets.Most = 0
	if got := b.Must(t, `print(tcp.connect("127.0.0.1:1"))`); got != "nil\tthis policy has 0 connections and requests, which is the limit; to raise it, set limits { sockets = ... }\tlocal" {
		t.Errorf("printed %q", got)
	}
}
