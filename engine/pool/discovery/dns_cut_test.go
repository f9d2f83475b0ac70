package discovery

import (
	"fmt"
	"net"
	"net/netip"
	"testing"
	"testing/synctest"

	miekg "github.com/miekg/dns"
	"golang.org/x/net/dns/dnsmessage"

	"luavs/internal/dns"
	"luavs/internal/testkit/servertest"
)

// cuttingServer starts a name server that sends some addresses over UDP, without the truncation flag, and others
// over TCP, unless that is 0.
func cuttingServer(t *testing.T, overUDP, overTCP int) netip.AddrPort {
	answer := func(query []byte, n int) []byte {
		var m dnsmessage.Message
		if err := m.Unpack(query); err != nil {
			return nil
		}
		m.Response = true
		header := dnsmessage.ResourceHeader{Name: m.Questions[0].Name, Class: dnsmessage.ClassINET}
		for i := range n {
			body := &dnsmessage.AResource{A: [4]byte{10, 0, byte(i >> 8), byte(i)}}
			m.Answers = append(m.Answers, dnsmessage.Resource{Header: header, Body: body})
		}
		wire, _ := m.Pack()
		return wire
	}
	addr := servertest.Port(t)
	udp, err := net.ListenPacket("udp", addr.String())
	must(t, err)
	t.Cleanup(func() { udp.Close() })
	tcp, err := net.Listen("tcp", addr.String())
	must(t, err)
	t.Cleanup(func() { tcp.Close() })
	go func() {
		data := make([]byte, 512)
		for {
			n, from, err := udp.ReadFrom(data)
			if err != nil {
				return
			}
			udp.WriteTo(answer(data[:n], overUDP), from)
		}
	}()
	go func() {
		for {
			conn, err := tcp.Accept()
			if err != nil {
				return
			}
			query, err := dns.Receive(conn)
			if err == nil && overTCP > 0 {
				client := miekg.Conn{Conn: conn}
				client.Write(answer(query, overTCP))
			}
			conn.Close()
		}
	}()
	return addr
}

func TestAnswersThatAreCutWithoutTheFlag(t *testing.T) {
	const full = 74      // addresses in 1232 bytes
	const fullTCP = 4093 // addresses in the 65523 bytes that Consul sends at most
	for _, tt := range []struct {
		overUDP, overTCP int
		want             string
	}{
		{full, 100, "100"},
		{3, 100, "100"},
		{10, 0, "10"},
		{full, 0, "! is full and may be a part, and TCP failed"},
		{full, 4000, "4000"},
		{full, fullTCP, "! does not fit into a DNS message"},
		{3, fullTCP, "! does not fit into a DNS message"},
	} {
		source := DNS{Name: "web.example", Type: "A", Resolver: cuttingServer(t, tt.overUDP, tt.overTCP)}
		// The resolver gives TCP only a second. Virtual time stands still while it waits for the network.
		synctest.Test(t, func(t *testing.T) {
			listing, err := source.List(t.Context())
			compare(t, fmt.Sprint(len(listing.Members)), err, tt.want)
		})
	}
}
