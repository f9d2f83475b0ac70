package checktest

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"luavs/internal/testkit/servertest"
)

// Timeouts: Short for servers that never respond, Long for those that do.
const (
	Short = 400 * time.Millisecond
	Long  = time.Minute
)

// Serve runs a TCP server that calls handle for each connection, and returns its
// address. All connections are closed at the end of the test.
func Serve(t testing.TB, handle func(*net.TCPConn)) netip.AddrPort {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var wg sync.WaitGroup
	ctx, cancel := context.WithCancel(context.Background())
	wg.Go(func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			wg.Go(func() {
				defer c.Close()
				defer context.AfterFunc(ctx, func() { c.Close() })()
				handle(c.(*net.TCPConn))
			})
		}
	})
	t.Cleanup(func() {
		cancel()
		l.Close()
		wg.Wait()
	})
	return l.Addr().(*net.TCPAddr).AddrPort()
}

// Hold keeps a connection open until the client or the test ends it.
func Hold(c *net.TCPConn) { io.Copy(io.Discard, c) }

// Reset ends a connection with a RST.
func Reset(c *net.TCPConn) {
	c.SetLinger(0)
	c.Close()
}

// Answers returns a handler that reads once, sends answer, and then calls end.
func Answers(answer string, end func(*net.TCPConn)) func(*net.TCPConn) {
	return func(c *net.TCPConn) {
		c.Read(make([]byte, 64<<10))
		io.WriteString(c, answer)
		end(c)
	}
}

// Greets returns a handler that sends text without reading, and then calls end.
func Greets(text string, end func(*net.TCPConn)) func(*net.TCPConn) {
	return func(c *net.TCPConn) {
		io.WriteString(c, text)
		end(c)
	}
}

// Closes ends our side of a connection and waits for the client to end its own.
func Closes(c *net.TCPConn) {
	c.CloseWrite()
	Hold(c)
}

// Endless returns a handler that sends text again and again until the connection ends.
func Endless(text string) func(*net.TCPConn) {
	data := []byte(text)
	return func(c *net.TCPConn) {
		for {
			if _, err := c.Write(data); err != nil {
				return
			}
		}
	}
}

// AwaitAcknowledged waits until the kernel of the client has received everything that
// was written.
func AwaitAcknowledged(t testing.TB, c *net.TCPConn) {
	raw, err := c.SyscallConn()
	if err != nil {
		t.Error(err)
		return
	}
	err = servertest.Poll(servertest.Patience, nil, func() error {
		var pending int
		var failed error
		var info *unix.TCPInfo
		closed := raw.Control(func(fd uintptr) {
			pending, failed = unix.IoctlGetInt(int(fd), unix.SIOCOUTQ)
			info, _ = unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
		})
		if closed != nil {
			return nil // by the end of the test
		}
		if info != nil && info.State == unix.BPF_TCP_CLOSE {
			return nil // by a reset
		}
		return servertest.Want(failed == nil && pending == 0, "%d bytes are not acknowledged (error: %v)", pending, failed)
	})
	if err != nil {
		t.Error(err)
	}
}

// Full returns the address of a listener that never accepts and whose backlog is full,
// so that the kernel drops the packets of new connections.
func Full(t *testing.T) netip.AddrPort {
	t.Helper()
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { syscall.Close(fd) })
	if err := errors.Join(syscall.Bind(fd, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}), syscall.Listen(fd, 0)); err != nil {
		t.Fatal(err)
	}
	name, err := syscall.Getsockname(fd)
	if err != nil {
		t.Fatal(err)
	}
	addr := netip.AddrPortFrom(netip.MustParseAddr("127.0.0.1"), uint16(name.(*syscall.SockaddrInet4).Port))
	c, err := net.Dial("tcp", addr.String()) // a backlog of 0 holds one
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return addr
}

// Dialog returns a handler that waits for each text that begins with <, and sends all
// others. Then it holds the connection.
func Dialog(lines ...string) func(*net.TCPConn) {
	return func(c *net.TCPConn) {
		for _, line := range lines {
			if heard, ok := strings.CutPrefix(line, "<"); ok {
				got := make([]byte, len(heard))
				if _, err := io.ReadFull(c, got); err != nil || string(got) != heard {
					Reset(c)
					return
				}
				continue
			}
			io.WriteString(c, line)
		}
		Hold(c)
	}
}

// StatusOK is the first line of an HTTP response.
const StatusOK = "HTTP/1.1 200 OK\r\n"
