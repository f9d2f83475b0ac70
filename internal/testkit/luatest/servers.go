package luatest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"io"
	"math/big"
	"net"
	"net/netip"
	"testing"
	"time"

	"luavs/internal/testkit/servertest"
)

// Certificate returns a self-signed certificate for mail.example.org, and its key, as PEM.
func Certificate(t testing.TB) (cert, key string) {
	t.Helper()
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), DNSNames: []string{"mail.example.org"}, IsCA: true, BasicConstraintsValid: true,
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
	if err != nil {
		t.Fatal(err)
	}
	secret, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		t.Fatal(err)
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})),
		string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: secret}))
}

// Listener starts a TCP server that handles each connection and then closes it.
func Listener(t *testing.T, handle func(net.Conn)) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer conn.Close()
				handle(conn)
			}()
		}
	}()
	return l.Addr().String()
}

// DatagramServer starts a UDP server. It replies to each datagram with the result of
// answer, unless that is nil.
func DatagramServer(t *testing.T, answer func([]byte) []byte) string {
	addr := servertest.UDP(t, func(conn *net.UDPConn, from netip.AddrPort, data []byte) {
		if reply := answer(data); reply != nil {
			conn.WriteToUDPAddrPort(reply, from)
		}
	})
	return addr.String()
}

// TextServer starts a TCP server that sends a text and closes the connection.
func TextServer(t *testing.T, text string) string {
	return Listener(t, func(c net.Conn) { io.WriteString(c, text) })
}
