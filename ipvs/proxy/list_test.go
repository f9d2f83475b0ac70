package proxy

import (
	"io"
	"net"
	"net/netip"
	"slices"
	"testing"
	"time"

	"luavs/ipvs"
)

// expectListed ignores when the connections expire.
func (l *lab) expectListed(f ipvs.ConnectionFilter, want ...ipvs.Connection) {
	l.t.Helper()
	var got []ipvs.Connection
	for c, err := range l.proxy.Connections(f) {
		if err != nil {
			l.t.Fatal(err)
		}
		c.Expires = 0
		got = append(got, c)
	}
	if !slices.Equal(got, want) {
		l.t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestConnectionsSayWhereAClientWent(t *testing.T) {
	vip := netip.MustParseAddrPort("127.77.0.1:7061")
	for protocol, state := range map[ipvs.Protocol]string{ipvs.TCP: "ESTABLISHED", ipvs.UDP: "UDP"} {
		l := startLab(t, ipvs.Service{ServiceKey: ipvs.AddrKey(protocol, vip), Scheduler: "rr", Persistence: time.Hour})
		if protocol == ipvs.TCP {
			l.serve(1, named("a"))
		} else {
			l.answerDatagrams("a")
		}
		c, err := net.Dial(protocol.String(), vip.String())
		if err != nil {
			t.Fatal(err)
		}
		io.WriteString(c, "x")
		expectText(t, c, "a")
		client := netip.MustParseAddrPort(c.LocalAddr().String())
		open := ipvs.Connection{Protocol: protocol, Client: client, Virtual: vip, Destination: l.entry().Destinations[0].Addr, State: state}
		sticky := open
		sticky.Client, sticky.State, sticky.Template = netip.AddrPortFrom(client.Addr(), 0), "ASSURED", true

		l.expectListed(ipvs.ConnectionFilter{}, open, sticky)
		l.expectListed(ipvs.ConnectionFilter{State: state}, open)
		c.Close()
		l.proxy.Close()
		l.expectListed(ipvs.ConnectionFilter{})
	}
}
