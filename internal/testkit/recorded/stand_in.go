package recorded

import (
	"bufio"
	"crypto/tls"
	"io"
	"net"
	"net/netip"
	"sync"
	"testing"

	"luavs/internal/testkit/servertest"
)

// maxMessageSize is the most that one read returns. On loopback, it returns all that one write has sent.
const maxMessageSize = 64 << 10

// tlsHandshake is the first byte of a client's hello (RFC 8446, 5.1).
const tlsHandshake = 22

// unusualLoopback is the address of stand-ins with a fixed port, which keeps them apart from servers on 127.0.0.1.
const unusualLoopback = "127.76.86.83"

// A responder decides the server's part of one conversation.
type responder interface {
	respond(request step) ([]step, error)
	end()
}

// A standIn takes the place of a server.
type standIn struct {
	Server
	t       *testing.T
	open    func() responder
	running sync.WaitGroup
}

// standIn serves TCP and UDP on one port until the test ends. It calls open for each conversation.
func (s Server) standIn(t *testing.T, open func() responder) netip.AddrPort {
	t.Helper()
	addr := servertest.Port(t)
	if s.Port != 0 {
		addr = netip.AddrPortFrom(netip.MustParseAddr(unusualLoopback), s.Port)
	}
	in := &standIn{Server: s, t: t, open: open}
	t.Cleanup(in.running.Wait)

	// Another run of the same test may still have a fixed port. It closes its UDP socket first.
	var listener net.Listener
	servertest.Await(t, func() (err error) {
		listener, err = net.Listen("tcp", addr.String())
		return err
	})
	t.Cleanup(func() { listener.Close() })
	in.running.Go(func() { in.acceptConnections(listener) })

	socket, err := net.ListenPacket("udp", addr.String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { socket.Close() })
	in.running.Go(func() { in.acceptDatagrams(socket) })
	return addr
}

func (in *standIn) acceptConnections(listener net.Listener) {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		in.running.Go(func() { in.serveConnection(conn) })
	}
}

func (in *standIn) acceptDatagrams(socket net.PacketConn) {
	buffer := make([]byte, maxMessageSize)
	for {
		n, client, err := socket.ReadFrom(buffer)
		if err != nil {
			return
		}
		request := step{asks, string(buffer[:n])}
		in.running.Go(func() {
			server := in.open()
			defer server.end()
			in.ask(server, step{connects, "udp"})
			for _, response := range in.ask(server, request) {
				socket.WriteTo([]byte(response.data), client)
			}
		})
	}
}

// serveConnection ignores errors of the connection, because a check may give up at any time.
func (in *standIn) serveConnection(conn net.Conn) {
	defer conn.Close()
	server := in.open()
	defer server.end()

	client := newClient(conn)
	request := step{connects, "tcp"}
	for {
		for _, response := range in.ask(server, request) {
			switch response.action {
			case answers:
				io.WriteString(client, response.data)
			case secures:
				secure := tls.Server(client, &tls.Config{GetCertificate: in.certificate})
				secure.Handshake()
				client = newClient(secure)
			case closes:
				return
			}
		}
		var err error
		request, err = client.nextRequest()
		if err != nil {
			return
		}
	}
}

// ask returns the response to a request. If there is none, the test fails and the conversation ends.
func (in *standIn) ask(server responder, request step) []step {
	response, err := server.respond(request)
	if err != nil {
		in.t.Errorf("%s: %v", pathOf(in.Name), err)
		return []step{{action: closes}}
	}
	return response
}

func (in *standIn) certificate(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	pair, err := tls.X509KeyPair([]byte(in.Cert), []byte(in.Key))
	return &pair, err
}

// A client is a connection that can look at a request without consuming it.
type client struct {
	net.Conn
	unread *bufio.Reader
}

func newClient(conn net.Conn) client {
	return client{conn, bufio.NewReaderSize(conn, maxMessageSize)}
}

func (c client) Read(buffer []byte) (int, error) { return c.unread.Read(buffer) }

// nextRequest waits for the client to send something. It leaves a hello for the handshake to read.
func (c client) nextRequest() (step, error) {
	first, err := c.unread.Peek(1)
	if err != nil {
		return step{}, err
	}
	if first[0] == tlsHandshake {
		return step{action: offers}, nil
	}
	data := make([]byte, c.unread.Buffered())
	_, err = io.ReadFull(c.unread, data)
	return step{asks, string(data)}, err
}
