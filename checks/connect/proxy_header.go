package connect

import (
	"fmt"
	"io"
	"net"
	"net/netip"

	"luavs/checks/check"
)

// A ProxyProtocol is the version of the PROXY protocol whose header a check sends
// first, for servers that require one on each connection. The zero ProxyProtocol sends
// none.
//
// The headers are those of HAProxy's health checks. Version 1 has the addresses of the
// connection, because servers such as Postfix refuse a header without them. Version 2
// has the command LOCAL, which tells the server to use those addresses.
type ProxyProtocol string

// The versions.
const (
	ProxyV1 ProxyProtocol = "v1" // one line of text
	ProxyV2 ProxyProtocol = "v2" // 16 bytes
)

// HeaderFor returns the header for a connection between two addresses.
func (p ProxyProtocol) HeaderFor(from, to netip.AddrPort) string {
	source, destination := from.Addr().Unmap().WithZone(""), to.Addr().Unmap().WithZone("")
	if p != ProxyV1 || !source.IsValid() || !destination.IsValid() {
		return p.Header()
	}
	family := "TCP6"
	if source.Is4() {
		family = "TCP4"
	}
	return fmt.Sprintf("PROXY %s %v %v %d %d\r\n", family, source, destination, from.Port(), to.Port())
}

// HeaderOn returns the header for a connection. It has no addresses unless conn is one over TCP.
func (p ProxyProtocol) HeaderOn(conn io.Writer) string {
	tcp, isTCP := conn.(*net.TCPConn)
	if !isTCP {
		return p.Header()
	}
	from, _ := tcp.LocalAddr().(*net.TCPAddr)
	to, _ := tcp.RemoteAddr().(*net.TCPAddr)
	return p.HeaderFor(from.AddrPort(), to.AddrPort())
}

// Header returns the header for a connection whose addresses are unknown
// (https://www.haproxy.org/download/2.8/doc/proxy-protocol.txt, 2.1 and 2.2).
func (p ProxyProtocol) Header() string {
	switch p {
	case ProxyV1:
		return "PROXY UNKNOWN\r\n"
	case ProxyV2:
		const (
			signature = "\r\n\r\n\x00\r\nQUIT\n"
			local     = "\x20" // version 2, command LOCAL
			family    = "\x00" // unspecified
			length    = "\x00\x00"
		)
		return signature + local + family + length
	}
	return ""
}

// Mistake returns an error if there is no such version.
func (p ProxyProtocol) Mistake() error {
	return check.BadValueUnless(p == "" || p == ProxyV1 || p == ProxyV2, "proxy_protocol", p, "want v1 or v2")
}

// SendProxyHeader sends the header of p, if it has one.
func SendProxyHeader(r *check.Run, conn io.Writer, p ProxyProtocol) error {
	if p == "" {
		return nil
	}
	if _, err := io.WriteString(conn, p.HeaderOn(conn)); err != nil {
		return err
	}
	r.AddStep("PROXY header sent")
	return nil
}
