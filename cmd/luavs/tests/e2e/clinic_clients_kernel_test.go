//go:build kernel

package e2e

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"luavs/internal/testkit/servertest"
)

// A clinicClient is the last part of a client's addresses.
type clinicClient string

const (
	firstClient  clinicClient = "9"
	secondClient clinicClient = "10"
	outsider     clinicClient = "66" // no firewall of the director admits it
)

// clientPatience lets a client repeat its SYN.
const clientPatience = 3 * time.Second

func (who clinicClient) ipFor(vip string) net.IP {
	if strings.HasPrefix(vip, "[") {
		return net.ParseIP("fd09::" + string(who))
	}
	return net.ParseIP("10.9.0." + string(who))
}

func (c *clinic) dial(who clinicClient, vip string) (conn net.Conn, err error) {
	dialer := &net.Dialer{Timeout: clientPatience, LocalAddr: &net.TCPAddr{IP: who.ipFor(vip)}}
	failed := c.asClient(func() { conn, err = dialer.Dial("tcp", vip) })
	return conn, errors.Join(failed, err)
}

// get sends a request, and waits for the start of a good response.
func (c *clinic) get(who clinicClient, vip string) error {
	conn, err := c.dial(who, vip)
	if err != nil {
		return err
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(clientPatience))
	fmt.Fprint(conn, "GET / HTTP/1.0\r\n\r\n")
	var code int
	_, err = fmt.Fscanf(conn, "HTTP/1.0 %d", &code)
	io.Copy(io.Discard, conn) // unread data would turn the FIN into a reset
	return errors.Join(err, servertest.Want(code == http.StatusOK, "%s responds with %d", vip, code))
}

// closeConnection fails unless IPVS learns that a client has closed its connection to the DR server.
func (c *clinic) closeConnection() error {
	conn, err := c.dial(firstClient, drVIP)
	if err != nil {
		return err
	}
	defer conn.Close()
	// The server closes its side in response, so the end of the stream shows that the director has passed the FIN on.
	conn.SetDeadline(time.Now().Add(clientPatience))
	conn.(*net.TCPConn).CloseWrite()
	if _, err := io.Copy(io.Discard, conn); err != nil {
		return err
	}
	isActive := c.establishedOn("director")[conn.LocalAddr().String()]
	return servertest.Want(!isActive, "the connection is still active")
}

// sendDatagram sends one to web1 through a port of the NAT VIP, and may wait for its echo.
func (c *clinic) sendDatagram(port string, echoed bool) (err error) {
	var server net.PacketConn
	var client net.Conn
	if failed := c.threadsOf("web1")(func() { server, err = net.ListenPacket("udp", ":"+port) }); failed != nil || err != nil {
		c.t.Fatal(failed, err)
	}
	defer server.Close()
	if failed := c.asClient(func() { client, err = net.Dial("udp", "10.0.0.1:"+port) }); failed != nil || err != nil {
		c.t.Fatal(failed, err)
	}
	defer client.Close()
	server.SetDeadline(time.Now().Add(clientPatience))
	client.SetDeadline(time.Now().Add(clientPatience))
	payload := []byte("hello")
	client.Write(payload)
	_, from, err := server.ReadFrom(payload)
	if err != nil || !echoed {
		return err
	}
	server.WriteTo(payload, from)
	_, err = client.Read(payload)
	return err
}

// openPassiveFTP opens a control connection and a data connection to web1 through the NAT VIP.
func (c *clinic) openPassiveFTP() (err error) {
	for _, port := range []string{":21", ":2121"} {
		var server net.Listener
		if failed := c.threadsOf("web1")(func() { server, err = net.Listen("tcp", port) }); failed != nil || err != nil {
			c.t.Fatal(failed, err)
		}
		defer server.Close()
		conn, err := c.dial(firstClient, "10.0.0.1"+port)
		if err != nil {
			return err
		}
		defer conn.Close()
	}
	return nil
}
