package hostcheck

import (
	"net/netip"
	"strings"
	"testing"

	"luavs/ipvs"
)

func TestServersThatGetNoClients(t *testing.T) {
	for _, tt := range []struct{ vip, forward, servers, want string }{
		{"10.0.0.1:80", "nat", "192.168.0.1:8081 127.0.0.1:8081", "cannot reach 127.0.0.1:8081: | such as 10.0.0.1:8081"},
		{"10.0.0.1:80", "nat", "127.0.0.1:1 127.0.0.2:1 127.0.0.3:1 127.0.0.4:1 127.0.0.5:1", "127.0.0.1:1, 127.0.0.2:1, 127.0.0.3:1 and 2 more: | such as 10.0.0.1:1"},
		{"[2001:db8::1]:80", "nat", "[::1]:8081", "cannot reach [::1]:8081: | such as [2001:db8::1]:8081"},
		{"10.0.0.1:80", "nat", "192.168.0.1:80", ""},
		{"10.0.0.1:80", "local", "127.0.0.1:80", ""},
		{"127.0.0.1:80", "nat", "127.0.0.1:8081", ""},
		{"10.0.0.1:80", "dr", "192.168.0.9:8080 192.168.0.9:8080", "packets for 192.168.0.9:8080 arrive at port 80 there"},
		{"10.0.0.1:80", "dr", "192.168.0.9:80 127.0.0.1:80", ""},
	} {
		of := ipvs.Service{ServiceKey: ipvs.AddrKey(ipvs.TCP, netip.MustParseAddrPort(tt.vip))}
		var servers []ipvs.Destination
		for addr := range strings.FieldsSeq(tt.servers) {
			forward := map[string]ipvs.ForwardMethod{"nat": ipvs.NAT, "local": ipvs.Local, "dr": ipvs.Direct}[tt.forward]
			servers = append(servers, ipvs.Destination{Addr: netip.MustParseAddrPort(addr), Forward: forward})
		}
		got := strings.Join(ServerHints(of, servers), "; ")
		for part := range strings.SplitSeq(tt.want, " | ") {
			if !strings.Contains(got, part) || tt.want == "" && got != "" {
				t.Errorf("%s -> %s: got %q, want %q", tt.vip, tt.servers, got, tt.want)
			}
		}
	}
}
