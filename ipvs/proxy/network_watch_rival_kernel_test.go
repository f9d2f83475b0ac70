//go:build kernel

package proxy

import (
	"net/netip"
	"strings"
	"testing"

	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/ipvstest"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
)

func TestKernelAServiceInIPVSIsReportedWithItsCure(t *testing.T) {
	for _, c := range []struct {
		proxied, inIPVS string
		listenAt        netip.Addr
		isRival         bool
	}{
		{proxied: "tcp 10.77.0.9:443", inIPVS: "-t 10.77.0.9:443", isRival: true},
		{proxied: "udp 10.77.0.9:53", inIPVS: "-u 10.77.0.9:53", isRival: true},
		{proxied: "tcp [2001:db8::a]:443", inIPVS: "-t [2001:db8::a]:443", isRival: true},
		{proxied: "udp [2001:db8::a]:53", inIPVS: "-u [2001:db8::a]:53", isRival: true},
		{proxied: "tcp 10.77.0.9:80", inIPVS: "-t 10.77.0.9:0 -p", isRival: true},
		{proxied: "tcp 10.77.0.9:80", inIPVS: "-t 10.77.0.9:80", listenAt: netip.IPv4Unspecified(), isRival: true},
		{proxied: "tcp 10.77.0.9:80", inIPVS: "-t 10.77.0.9:80", listenAt: netip.MustParseAddr("127.0.0.1")},
		{proxied: "tcp 10.77.0.9:80", inIPVS: "-u 10.77.0.9:80"},
		{proxied: "tcp 10.77.0.9:80", inIPVS: "-t 10.77.0.9:81"},
	} {
		t.Run(c.inIPVS, func(t *testing.T) {
			ipvstest.Command(t, "ipvsadm", strings.Fields("-A "+c.inIPVS)...)
			defer ipvstest.Command(t, "ipvsadm", "-C")
			key := checktest.Made(t, ipvs.ParseServiceKey, c.proxied)
			l := startLabWith(t, ipvs.Service{ServiceKey: key, Scheduler: "rr"}, Options{ListenAt: c.listenAt})

			got := l.proxy.Report(key)

			if strings.Contains(got.Outage, "IPVS") != c.isRival {
				t.Fatalf("got %+v for %s", got, c.proxied)
			}
			_, cure, _ := strings.Cut(got.Advice, "run: ")
			ipvstest.Command(t, "sh", "-c", cure)
			servertest.Await(t, func() error {
				return servertest.Want(l.proxy.Report(key).Outage == "", "still reported after %s", cure)
			})
		})
	}
}
