package luaapi

import (
	"crypto/tls"
	"io"
	"net"
	"strings"
	"testing"

	"luavs/checks/checktest"
	"luavs/luaapi/scripttest"
)

// An amqpConn is a connection of a server that says what RabbitMQ 3.10 says.
type amqpConn struct{ net.Conn }

// send sends a method of the class Connection, with its arguments.
func (c amqpConn) send(method byte, arguments string) {
	io.WriteString(c, "\x01\x00\x00\x00\x00\x00"+string([]byte{byte(len(arguments) + 4), 0, 10, 0, method})+arguments+"\xce")
}

// receive returns what the client sends next: a method and its arguments.
func (c amqpConn) receive() string {
	head := make([]byte, 7)
	if _, err := io.ReadFull(c, head); err != nil {
		return ""
	}
	payload := make([]byte, head[6]+1)
	io.ReadFull(c, payload)
	return strings.TrimPrefix(strings.TrimSuffix(string(payload), "\xce"), "\x00\x0a\x00")
}

func TestProbeOfAMQPLogsIn(t *testing.T) {
	t.Parallel()
	const tune = "\x07\xff\x00\x02\x00\x00\x00\x3c"
	closed := make(chan string, 1)
	server := scripttest.Listener(t, func(conn net.Conn) {
		c := amqpConn{conn}
		io.ReadFull(c, make([]byte, 8))
		c.send(10, "\x00\x09\x00\x00\x00\x00\x00\x00\x00\x05PLAIN\x00\x00\x00\x05en_US")
		if !strings.HasSuffix(c.receive(), "\x05PLAIN\x00\x00\x00\x0e\x00health\x00s3cret\x05en_US") {
			c.send(50, "\x01\x93\x0eACCESS_REFUSED\x00\x00\x00\x00")
			return
		}
		c.send(30, tune)
		if got := c.receive(); got != "\x1f"+tune {
			t.Errorf("Tune-Ok: got %q", got)
		}
		if c.receive() != "\x28\x01/\x00\x00" {
			c.send(50, "\x02\x12\x0bNOT_ALLOWED\x00\x0a\x00\x28")
			return
		}
		c.send(41, "\x00")
		closed <- c.receive()
		c.send(51, "")
	})
	expectResults(t, server,
		`check.amqp { user = "health", password = "s3cret" }`, "pass",
		`check.amqp { user = "health", password = "wrong" }`, "fail status: refused: ACCESS_REFUSED",
		`check.amqp { user = "health", password = "s3cret", vhost = "shop" }`, "fail status: refused: NOT_ALLOWED")
	if got := <-closed; got != "\x32\x00\xc8\x00\x00\x00\x00\x00" {
		t.Errorf("Close: got %q", got)
	}
}

func TestProbeOfAMQPWithTLS(t *testing.T) {
	t.Parallel()
	server := checktest.ServeTLS(t, new(tls.Config), func(conn *tls.Conn) {
		io.ReadFull(conn, make([]byte, 8))
		amqpConn{conn}.send(10, "\x00\x09")
	})
	expectResults(t, server.String(),
		`check.amqp { tls = "implicit", verify = false }`, "pass",
		`check.amqp { tls = "implicit" }`, "fail tls: certificate: ")
}
