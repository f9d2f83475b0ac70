package proxy

import (
	"errors"
	"io"
	"net"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
)

// patienceWith returns after how much silence the kernel gives up a socket, or 0 if it sends no keepalives.
func patienceWith(s *side) time.Duration {
	option := func(level, name int) int {
		value, _ := unix.GetsockoptInt(int(s.fd), level, name)
		return value
	}
	probing := option(unix.IPPROTO_TCP, unix.TCP_KEEPINTVL) * option(unix.IPPROTO_TCP, unix.TCP_KEEPCNT)
	seconds := option(unix.IPPROTO_TCP, unix.TCP_KEEPIDLE) + probing
	return time.Duration(seconds*option(unix.SOL_SOCKET, unix.SO_KEEPALIVE)) * time.Second
}

func TestAServerIsProbedUnlessThatWouldCutADownload(t *testing.T) {
	r := newRig(t)
	defer r.start()
	client := r.dial()
	c, server := r.admit()
	r.handleUntil("connected", func() bool { return !c.server.connecting })
	expect := func(when string, want time.Duration) {
		t.Helper()
		if got := patienceWith(&c.server); got.Truncate(time.Minute) != want {
			t.Errorf("%s: keepalives give up after %v, want %v", when, got, want)
		}
	}
	expect("a short connection", 0)
	r.sweep()
	expect("a longer one", 15*time.Minute)

	go func() {
		io.WriteString(server, longText)
		server.Close()
	}()
	r.handleUntil("the server has closed", func() bool { return c.server.hangup })
	r.sweep()
	expect("a slow download", 0)

	go io.Copy(io.Discard, client)
	r.handleUntil("the client has everything", func() bool { return !c.client.isOwedBytes() })
	r.sweep()
	expect("a half-closed connection", 15*time.Minute)
}

func TestTheNextServerIsProbedToo(t *testing.T) {
	r := newRig(t)
	defer r.start()
	r.addServer()
	r.dial()
	c, _ := r.admit()
	for attempt := range 2 {
		r.handleUntil("connected", func() bool { return !c.server.connecting })
		r.sweep()
		if patienceWith(&c.server) == 0 {
			t.Errorf("attempt %d has no keepalives", attempt)
		}
		r.fail(c, endServerReset)
	}
}

func TestTheIdleTimeoutResetsBothSidesOfAnOpenConnection(t *testing.T) {
	l := newLab(t, "rr", "127.77.0.1:7062")
	ended := make(chan struct{})
	l.serve(1, func(c net.Conn) {
		io.WriteString(c, "a")
		expectEnd(t, c, syscall.ECONNRESET)
		close(ended)
	})
	client := l.dial()
	expectText(t, client, "a")

	if err := l.proxy.SetTimeouts(ipvs.Timeouts{TCP: time.Second}); err != nil {
		t.Fatal(err)
	}

	expectEnd(t, client, syscall.ECONNRESET)
	<-ended
	if l.proxy.SetTimeouts(ipvs.Timeouts{UDP: time.Second}) == nil {
		t.Error("a timeout without an effect was accepted")
	}
}

// The worker stands still here, as it does while a slow client reads from the kernel's buffers.
func TestDataInEitherDirectionEndsIdleness(t *testing.T) {
	r := newRig(t)
	defer r.start()
	client := r.dial()
	c, _ := r.admit()
	const pause = 200 * time.Millisecond
	for direction, transfer := range map[string]func(){
		"in":  func() { io.WriteString(client, "x") },
		"out": func() { send(c.client.fd, []byte("x")) },
	} {
		servertest.Await(t, func() error { return servertest.Want(idleTime(c.client.fd) >= pause, "never idle") })
		servertest.Await(t, func() error {
			transfer()
			return servertest.Want(idleTime(c.client.fd) < pause, "idle despite data going %s", direction)
		})
	}
}

// Left to itself, the kernel would try for two minutes, which is longer than the client waits.
func TestAServerThatIgnoresRequestsToConnectIsGivenUp(t *testing.T) {
	servertest.Slow(t)
	l := newLab(t, "fo", "127.77.0.1:7063")
	l.serve(1, named("a"))
	deaf, err := listenTCP(servertest.Port(t))
	if err != nil {
		t.Fatal(err)
	}
	defer deaf.close()
	dropAll := unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET}}
	err = unix.SetsockoptSockFprog(deaf.fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &dropAll)
	if errors.Is(err, unix.EPERM) {
		t.Skip("this kernel lets only root attach a filter to a TCP socket")
	}
	if err != nil {
		t.Fatal(err)
	}
	l.set(ipvs.AddDestination, ipvs.Destination{Addr: deaf.addr, Weight: 2})

	expectText(t, l.dial(), "a")
}
