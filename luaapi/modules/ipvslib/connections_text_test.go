package ipvslib

import (
	"fmt"
	"net/netip"
	"testing"
	"time"

	"luavs/ipvs"
)

// In a list, luavs eval shows no more of a connection than this text.
func TestAConnectionPrintsItsClientAndItsServer(t *testing.T) {
	addr := netip.MustParseAddrPort
	for want, c := range map[string]ipvs.Connection{
		"10.0.1.7:5000 -> tcp 10.0.0.1:80 -> 192.168.0.1:80 (ESTABLISHED, expires = 900)": {
			Protocol: ipvs.TCP, State: "ESTABLISHED", Expires: 15 * time.Minute,
			Client: addr("10.0.1.7:5000"), Virtual: addr("10.0.0.1:80"), Destination: addr("192.168.0.1:80"),
		},
		"10.0.1.7:0 -> fwmark 7 -> 192.168.0.1:0 (template, expires = 60)": {
			FWMark: 7, Template: true, State: "ASSURED", Expires: time.Minute,
			Client: addr("10.0.1.7:0"), Destination: addr("192.168.0.1:0"),
		},
	} {
		if got := fmt.Sprint(showConnection(c)); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
