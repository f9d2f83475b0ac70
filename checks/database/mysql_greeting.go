package database

import (
	"bytes"
	"errors"
	"io"
	"net"
	"syscall"

	"luavs/checks/check"
)

// maxGreeting bounds a greeting, in bytes.
const maxGreeting = 1023

// A greeting is the content of the first packet of a MySQL server.
type greeting []byte

func (g greeting) isRefusal() bool {
	const errorPacket = 255
	return g[0] == errorPacket
}

func (g greeting) namesMariaDB() bool { return bytes.Contains(g, []byte("MariaDB")) }

// awaitGreeting reads the first packet of a MySQL server, which begins with its length, the number 0,
// and the version of the protocol, or 255 for an error that the server sends in place of a
// greeting. The driver would wait for as many bytes as any other protocol seems to announce.
// It returns the connection as it was before, and the content, which is never empty.
//
// No read of that connection goes past the end of the greeting. MariaDB refuses a PROXY header
// right after it, and the driver gives up without reporting an error that it has read so early.
func awaitGreeting(server net.Conn) (net.Conn, greeting, error) {
	var begin [5]byte
	if _, err := io.ReadFull(server, begin[:]); err != nil {
		return nil, nil, check.ProtocolFault("greeting", err)
	}
	size := int(begin[0]) | int(begin[1])<<8 | int(begin[2])<<16
	if size == 0 || size > maxGreeting || begin[3] != 0 {
		return nil, nil, check.Faultf(check.Protocol, "the greeting is not MySQL's")
	}
	rest := make([]byte, size-1) // begin has the first byte of the content
	_, err := io.ReadFull(server, rest)
	if err != nil {
		return nil, nil, check.ProtocolFault("answer", err)
	}
	packet := append(begin[:], rest...)
	return prefixedConn{server, io.MultiReader(bytes.NewReader(packet), server)}, packet[len(packet)-size:], nil
}

// A prefixedConn returns bytes that were read before, then those of the connection.
type prefixedConn struct {
	net.Conn
	all io.Reader
}

// Read implements net.Conn.
func (c prefixedConn) Read(p []byte) (int, error) { return c.all.Read(p) }

// Write implements net.Conn. It succeeds if the server has hung up, so that the driver goes on to
// read the server's reason, or else the end of the connection.
func (c prefixedConn) Write(p []byte) (int, error) {
	n, err := c.Conn.Write(p)
	if errors.Is(err, syscall.EPIPE) || errors.Is(err, syscall.ECONNRESET) {
		return len(p), nil
	}
	return n, err
}
