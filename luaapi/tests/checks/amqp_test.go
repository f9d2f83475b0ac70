package checks_test

import (
	"crypto/tls"
	"encoding/binary"
	"io"
	"net"
	"strings"
	"testing"

	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/policytest"
)

// RabbitMQ is too large to run in a test, so the servers in this file imitate the messages of RabbitMQ 3.10.

// An amqpMethod identifies a method of the class Connection in AMQP 0-9-1.
type amqpMethod byte

const (
	amqpStart   amqpMethod = 10
	amqpTune    amqpMethod = 30
	amqpTuneOK  amqpMethod = 31
	amqpOpen    amqpMethod = 40
	amqpOpenOK  amqpMethod = 41
	amqpClose   amqpMethod = 50
	amqpCloseOK amqpMethod = 51
)

const (
	amqpProtocolHeader  = "AMQP\x00\x00\x09\x01"
	amqpVersion         = "\x00\x09"
	amqpConnectionClass = "\x00\x0a"
	amqpFrameEnd        = "\xce"

	// amqpMethodOnChannel0 is the frame type and the channel with which each frame of these tests begins. The size of
	// the payload follows in four bytes.
	amqpMethodOnChannel0 = "\x01\x00\x00"
)

// amqpPayload encodes a call of a method.
func amqpPayload(method amqpMethod, arguments string) string {
	return amqpConnectionClass + string([]byte{0, byte(method)}) + arguments
}

// amqpFrame wraps a payload in a frame.
func amqpFrame(payload string) string {
	return amqpMethodOnChannel0 + amqpLongString(payload) + amqpFrameEnd
}

// An amqpConn is the server's side of a connection.
type amqpConn struct{ net.Conn }

// read returns the next size bytes, or "" if the client closes the connection first.
func (c amqpConn) read(size int) string {
	data := make([]byte, size)
	if _, err := io.ReadFull(c, data); err != nil {
		return ""
	}
	return string(data)
}

// receive returns the payload of the next frame, or "" if the client closes the connection first.
func (c amqpConn) receive() string {
	c.read(len(amqpMethodOnChannel0))
	var size uint32
	if err := binary.Read(c, binary.BigEndian, &size); err != nil {
		return ""
	}
	rest := c.read(int(size) + len(amqpFrameEnd))
	return strings.TrimSuffix(rest, amqpFrameEnd)
}

func (c amqpConn) send(method amqpMethod, arguments string) {
	io.WriteString(c, amqpFrame(amqpPayload(method, arguments)))
}

func TestAMQPCheckRequiresAValidStartFrame(t *testing.T) {
	t.Parallel()
	start := amqpFrame(amqpPayload(amqpStart, amqpVersion+"abc"))
	tests := []struct{ name, response, want string }{
		{"valid", start, "pass"},
		{"another version", "AMQP\x00\x01\x00\x00", "fail protocol: the server does not speak AMQP 0-9-1"},
		{"wrong last byte", strings.TrimSuffix(start, amqpFrameEnd) + "x", "fail protocol: the frame is incomplete"},
		{
			"another class",
			strings.Replace(start, amqpConnectionClass, "\x00\x32", 1),
			"fail protocol: method 50.10, want 10.10",
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			addr := luatest.Listener(t, func(conn net.Conn) {
				header := amqpConn{conn}.read(len(amqpProtocolHeader))
				if header == amqpProtocolHeader {
					io.WriteString(conn, tt.response)
					io.Copy(io.Discard, conn)
				}
			})

			expectResult(t, addr, `check.amqp {}`, tt.want)
		})
	}
}

// These functions encode the types of which the arguments of a method consist. A string is preceded by its length.
func amqpShort(n uint16) string       { return string(binary.BigEndian.AppendUint16(nil, n)) }
func amqpLong(n uint32) string        { return string(binary.BigEndian.AppendUint32(nil, n)) }
func amqpShortString(s string) string { return string([]byte{byte(len(s))}) + s }
func amqpLongString(s string) string  { return amqpLong(uint32(len(s))) + s }

// These are the reply codes of the method Close.
const (
	amqpSuccess       = 200
	amqpAccessRefused = 403
	amqpNotAllowed    = 530
)

// amqpCloseArguments encodes why a connection is closed. The class and the method that caused it are left 0.
func amqpCloseArguments(code uint16, text string) string {
	return amqpShort(code) + amqpShortString(text) + amqpShort(0) + amqpShort(0)
}

// amqpLimits returns the arguments of Tune, with the defaults of RabbitMQ.
func amqpLimits() string {
	const (
		maxChannels      = 2047
		maxFrameSize     = 128 << 10
		heartbeatSeconds = 60
	)
	return amqpShort(maxChannels) + amqpLong(maxFrameSize) + amqpShort(heartbeatSeconds)
}

// An amqpSession has the payloads that a client sent in response to Tune and to OpenOK.
type amqpSession struct{ afterTune, afterOpen string }

// serveAMQPLogin starts a server that admits only the user "health" with the password "s3cret" to the virtual host "/".
// It returns its address, and a channel that receives the session of a client that was admitted.
func serveAMQPLogin(t *testing.T) (string, <-chan amqpSession) {
	noProperties := amqpLongString("")
	loginOffer := amqpVersion + noProperties + amqpLongString("PLAIN") + amqpLongString("en_US")
	validLogin := amqpShortString("PLAIN") + amqpLongString("\x00health\x00s3cret") + amqpShortString("en_US")
	const reservedField = "\x00"
	defaultVhost := amqpShortString("/") + reservedField + reservedField

	sessions := make(chan amqpSession, 1)
	addr := luatest.Listener(t, func(conn net.Conn) {
		var session amqpSession
		client := amqpConn{conn}
		client.read(len(amqpProtocolHeader))

		client.send(amqpStart, loginOffer)
		login := client.receive()
		if !strings.HasSuffix(login, validLogin) {
			client.send(amqpClose, amqpCloseArguments(amqpAccessRefused, "ACCESS_REFUSED"))
			return
		}

		client.send(amqpTune, amqpLimits())
		session.afterTune = client.receive()
		open := client.receive()
		if open != amqpPayload(amqpOpen, defaultVhost) {
			client.send(amqpClose, amqpCloseArguments(amqpNotAllowed, "NOT_ALLOWED"))
			return
		}

		client.send(amqpOpenOK, reservedField)
		session.afterOpen = client.receive()
		client.send(amqpCloseOK, "")
		sessions <- session
	})
	return addr, sessions
}

func TestAMQPCheckLogsInAndClosesTheConnection(t *testing.T) {
	t.Parallel()
	addr, sessions := serveAMQPLogin(t)

	result := loadAndRunCheck(t, addr, `check.amqp { user = "health", password = "s3cret" }`)

	if got := describeResult(result); got != "pass" {
		t.Fatalf("got the result %q, want a pass", got)
	}
	for range policytest.Hosts {
		session := policytest.AwaitValue(t, "the end of the session", sessions)
		if want := amqpPayload(amqpTuneOK, amqpLimits()); session.afterTune != want {
			t.Errorf("the check responded to Tune with %q, want %q", session.afterTune, want)
		}
		if want := amqpPayload(amqpClose, amqpCloseArguments(amqpSuccess, "")); session.afterOpen != want {
			t.Errorf("the check ended with %q, want %q", session.afterOpen, want)
		}
	}
}

func TestAMQPCheckReportsWhyTheServerRefusesIt(t *testing.T) {
	t.Parallel()
	addr, _ := serveAMQPLogin(t)

	expectResults(t, addr, []checkCase{
		{`check.amqp { user = "health", password = "wrong" }`, "fail status: refused: ACCESS_REFUSED"},
		{`check.amqp { user = "health", password = "s3cret", vhost = "shop" }`, "fail status: refused: NOT_ALLOWED"},
	})
}

func TestAMQPCheckVerifiesTheCertificateByDefault(t *testing.T) {
	t.Parallel()
	addr := checktest.ServeTLS(t, new(tls.Config), func(conn *tls.Conn) {
		client := amqpConn{conn}
		client.read(len(amqpProtocolHeader))
		client.send(amqpStart, amqpVersion)
	})

	expectResults(t, addr.String(), []checkCase{
		{`check.amqp { tls = "implicit", verify = false }`, "pass"},
		{`check.amqp { tls = "implicit" }`, "fail tls: certificate: "},
	})
}
