package proxy

import (
	"fmt"
	"io"
	"net"
	"testing"

	"golang.org/x/sys/unix"

	"luavs/internal/testkit/checktest"
)

func sendUrgentByte(t *testing.T, c *net.TCPConn) {
	t.Helper()
	raw := checktest.Made(t, (*net.TCPConn).SyscallConn, c)
	raw.Control(func(fd uintptr) {
		if err := unix.Send(int(fd), []byte("!"), unix.MSG_OOB); err != nil {
			t.Error(err)
		}
	})
}

func TestBytesAfterUrgentDataArrive(t *testing.T) {
	for _, from := range []string{"client", "server"} {
		for _, longReads := range []uint8{0, spliceAfter} {
			for _, before := range []string{"", "before"} {
				for _, closes := range []bool{false, true} {
					t.Run(fmt.Sprintf("%s,%d,%s,%v", from, longReads, before, closes), func(t *testing.T) {
						passUrgentData(t, from, longReads, before, closes)
					})
				}
			}
		}
	}
}

func passUrgentData(t *testing.T, from string, longReads uint8, before string, closes bool) {
	r := newRig(t)
	sender := r.dial()
	c, reader := r.admit()
	source := &c.client
	if from == "server" {
		sender, reader, source = reader, sender, &c.server
	}
	r.handleUntil("connected", func() bool { return !c.server.connecting })
	c.settled, source.longReads = true, longReads
	io.WriteString(sender, before)
	sendUrgentByte(t, sender)
	io.WriteString(sender, "after")
	if closes {
		sender.CloseWrite()
	}
	checktest.AwaitAcknowledged(t, sender)

	if longReads > 0 { // A long transfer can meet the urgent data before the event that announces it.
		r.serve(source, unix.EPOLLIN)
	}
	r.start()

	expectText(t, reader, before+"after")
}
