package proxy

import (
	"errors"
	"io"
	"net"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
)

// longText is more than a socket takes whose owner does not read, and less than the proxy's sockets take on top of that.
var longText = strings.Repeat("0123456789abcde\n", 24<<10)

// sendAndReset resets a connection once the proxy's kernel has a text.
func sendAndReset(t *testing.T, c *net.TCPConn, text string) {
	t.Helper()
	if _, err := io.WriteString(c, text); err != nil {
		t.Error(err)
	}
	checktest.AwaitAcknowledged(t, c)
	checktest.Reset(c)
}

func expectEnd(t *testing.T, c net.Conn, want error) {
	t.Helper()
	if n, err := c.Read(make([]byte, 1)); !errors.Is(err, want) {
		t.Errorf("got %d more bytes and %v, want %v", n, err, want)
	}
}

func TestSlowReaderGetsWhatWasSentBeforeAReset(t *testing.T) {
	for _, resetBy := range []string{"server", "client"} {
		t.Run(resetBy, func(t *testing.T) {
			r := newRig(t)
			reader := r.dial()
			c, sender := r.admit()
			if resetBy == "client" {
				reader, sender = sender, reader
			}

			go sendAndReset(t, sender, longText)
			r.handleUntil("the proxy has seen the reset", func() bool { return c.client.hasFailed() || c.server.hasFailed() })
			r.start()

			expectText(t, reader, longText)
			expectEnd(t, reader, syscall.ECONNRESET)
		})
	}
}

// The write takes the error of the socket, so the proxy reads what looks like an orderly end. It must not pass that on.
func TestResponseArrivesAfterAFailedWrite(t *testing.T) {
	r := newRig(t)
	client := r.dial()
	c, server := r.admit()
	r.handleUntil("connected", func() bool { return !c.server.connecting })
	io.WriteString(client, "POST")
	sendAndReset(t, server, "too large")
	r.awaitEvent(c.client.fd, unix.POLLIN)
	r.awaitEvent(c.server.fd, unix.POLLERR)

	r.serve(&c.client, unix.EPOLLIN)
	r.start()

	expectText(t, client, "too large")
	expectEnd(t, client, syscall.ECONNRESET)
}

// The first event of the server's socket reports the reset, as it would report a refusal.
func TestResponseArrivesFromAServerThatResetsAtOnce(t *testing.T) {
	for want, finish := range map[error]func(*net.TCPConn) error{
		syscall.ECONNRESET: func(*net.TCPConn) error { return nil },
		io.EOF:             (*net.TCPConn).CloseWrite,
	} {
		t.Run(want.Error(), func(t *testing.T) {
			r := newRig(t)
			client := r.dial()
			c, server := r.admit()
			io.WriteString(server, "too busy")
			finish(server)
			checktest.AwaitAcknowledged(t, server)
			checktest.Reset(server)
			r.awaitEvent(c.server.fd, unix.POLLERR)

			r.start()

			expectText(t, client, "too busy")
			expectEnd(t, client, want)
		})
	}
}

func TestClientThatNeverReadsIsResetInTheEnd(t *testing.T) {
	r := newRig(t)
	client := r.dial()
	_, server := r.admit()
	r.start()
	sendAndReset(t, server, longText)

	servertest.Await(t, func() error {
		r.clock.Add(windUpSeconds)
		return servertest.Want(r.service.active() == 0, "the connection is open")
	})

	if n, err := io.Copy(io.Discard, client); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("got %d bytes and %v, want a reset", n, err)
	}
}
