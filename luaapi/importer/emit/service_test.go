package emit

import (
	"errors"
	"net/netip"
	"testing"

	"luavs/ipvs"
)

var webAddr = netip.MustParseAddrPort("10.0.0.1:80")

func serverAt(addr string, checks ...string) Server {
	d := ipvs.Destination{Addr: netip.MustParseAddrPort(addr), Weight: 1, Forward: ipvs.Direct}
	return Server{Destination: d, At: Position{"f", 2}, Checks: checks}
}

func TestWhatServersHaveInCommonIsWrittenOnce(t *testing.T) {
	first, second := serverAt("192.168.0.1:80", "a"), serverAt("192.168.0.2:80", "a", "b")
	second.Weight, second.Forward = 0, ipvs.NAT
	s := Service{Name: "web", Servers: []Server{first, second, first}}
	s.Service = ipvs.Service{ServiceKey: ipvs.AddrKey(ipvs.TCP, webAddr), Scheduler: "rr"}
	s.Remarks.Comment("# the shop")
	p := &Policy{}

	err := errors.Join(p.Service(s), p.Monitor(s))

	const want = `-- the shop
virtual_server "10.0.0.1:80" {
  name = "web",
  scheduler = "rr",
  forward = "dr",
  check = a,
  real_server "192.168.0.1:80",
  real_server "192.168.0.2:80" { weight = 0, forward = "nat", check = { a, b } },
  -- f:2: 192.168.0.1:80 is in this virtual server twice; only the first one is used
}

-- the shop
monitor "web" {
  check = a,
  real_server "192.168.0.1:80" {},
  real_server "192.168.0.2:80" { check = { a, b } },
}
`
	if got := p.Text(); got != want || err != nil {
		t.Errorf("got %v and\n%s\nwant\n%s", err, got, want)
	}
}

func TestOnlyFieldsThatDifferFromTheDefaultsAreWritten(t *testing.T) {
	tcp := ipvs.AddrKey(ipvs.TCP, webAddr)
	for want, service := range map[string]ipvs.Service{
		`{ protocol = "udp" }`:                       {ServiceKey: ipvs.AddrKey(ipvs.UDP, webAddr)},
		`{ fwmark = 7 }`:                             {ServiceKey: ipvs.MarkKey(7, ipvs.INET)},
		`{ fwmark = 7, family = "inet6" }`:           {ServiceKey: ipvs.MarkKey(7, ipvs.INET6)},
		`{ scheduler = "sh", scheduler_flags = {} }`: {ServiceKey: tcp, Scheduler: "sh"},
		`{ scheduler = "mh", scheduler_flags = {} }`: {ServiceKey: tcp, Scheduler: "mh"},
	} {
		if got := (Service{Service: service}).fields().String(); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestThePortOfADestinationInTheKernel(t *testing.T) {
	tests := []struct {
		forward ipvs.ForwardMethod
		service ipvs.ServiceKey
		want    uint16
	}{
		{ipvs.NAT, ipvs.AddrKey(ipvs.TCP, webAddr), 8080},
		{ipvs.Direct, ipvs.AddrKey(ipvs.TCP, webAddr), 80},
		{ipvs.Direct, ipvs.MarkKey(7, ipvs.INET), 8080},
	}
	for _, test := range tests {
		d := ipvs.Destination{Addr: netip.MustParseAddrPort("192.168.0.1:8080"), Forward: test.forward}
		if got := InKernel(d, test.service).Addr.Port(); got != test.want {
			t.Errorf("%v in %v: got port %d, want %d", test.forward, test.service, got, test.want)
		}
	}
}
