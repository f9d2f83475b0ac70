package luaapi

import (
	"crypto/tls"
	"encoding/binary"
	"io"
	"net"
	"strings"
	"testing"

	"luavs/checks/checktest"
	"luavs/luaapi/scripttest"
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
	size := binary.BigEndian.AppendUint32(nil, uint32(len(payload)))
	return amqpMethodOnChannel0 + string(size) + payload + amqpFrameEnd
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
			addr := scripttest.Listener(t, func(conn net.Conn) {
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

func TestAMQPCheckLogsInAndClosesTheConnection(t *testing.T) {
	t.Parallel()
	// These are the arguments of methods. Each string in them is preceded by its length.
	const (
		loginOffer    = amqpVersion + "\x00\x00\x00\x00\x00\x00\x00\x05PLAIN\x00\x00\x00\x05en_US"
		validLogin    = "\x05PLAIN\x00\x00\x00\x0e\x00health\x00s3cret\x05en_US"
		limits        = "\x07\xff\x00\x02\x00\x00\x00\x3c"
		defaultVhost  = "\x01/\x00\x00"
		accessRefused = "\x01\x93\x0eACCESS_REFUSED\x00\x00\x00\x00"
		notAllowed    = "\x02\x12\x0bNOT_ALLOWED\x00\x0a\x00\x28"
		normalClose   = "\x00\xc8\x00\x00\x00\x00\x00"
	)
	lastPayload := make(chan string, 1)
	addr := scripttest.Listener(t, func(conn net.Conn) {
		client := amqpConn{conn}
		client.read(len(amqpProtocolHeader))

		client.send(amqpStart, loginOffer)
		login := client.receive()
		if !strings.HasSuffix(login, validLogin) {
			client.send(amqpClose, accessRefused)
			return
		}

		client.send(amqpTune, limits)
		tuned := client.receive()
		if want := amqpPayload(amqpTuneOK, limits); tuned != want {
			t.Errorf("the check responded to Tune with %q, want %q", tuned, want)
		}

		open := client.receive()
		if open != amqpPayload(amqpOpen, defaultVhost) {
			client.send(amqpClose, notAllowed)
			return
		}

		client.send(amqpOpenOK, "\x00")
		lastPayload <- client.receive()
		client.send(amqpCloseOK, "")
	})

	expectResults(t, addr, []checkCase{
		{`check.amqp { user = "health", password = "s3cret" }`, "pass"},
		{`check.amqp { user = "health", password = "wrong" }`, "fail status: refused: ACCESS_REFUSED"},
		{`check.amqp { user = "health", password = "s3cret", vhost = "shop" }`, "fail status: refused: NOT_ALLOWED"},
	})

	got := <-lastPayload
	if want := amqpPayload(amqpClose, normalClose); got != want {
		t.Errorf("the check that logged in ended with %q, want %q", got, want)
	}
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
