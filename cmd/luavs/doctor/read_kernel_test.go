//go:build kernel

package doctor

import (
	"net/netip"
	"os/exec"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"

	"luavs/ipvs"
)

func configure(t *testing.T, script string) {
	t.Helper()
	output, err := exec.Command("sh", "-ec", script).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v: %s", script, err, output)
	}
}

func TestKernelARoutingRuleDeliversAVIP(t *testing.T) {
	// The thread stays locked, so that it ends with the test, and its network namespace with it.
	runtime.LockOSThread()
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		t.Fatal(err)
	}
	configure(t, `ip link set lo up
		ip link add front up type veth peer name clients
		ip link set clients up
		ip addr add 10.0.0.2/24 dev front
		ip addr add fd00::2/64 dev front nodad
		ip route add 10.7.0.0/24 via 10.0.0.254
		echo 1 >/proc/sys/net/ipv4/conf/front/rp_filter
		ip rule add iif front table 100
		ip -6 rule add iif front table 100`)

	for _, address := range []string{"10.0.0.1:80", "10.7.0.1:80", "[fd00::1]:80"} {
		key := ipvs.AddrKey(ipvs.TCP, netip.MustParseAddrPort(address))
		s := Service{Service: ipvs.Service{ServiceKey: key}}
		vip := key.Addr.Addr()
		for _, verb := range []string{"add", "del"} {
			configure(t, ip(vip, "route "+verb+" local", vip, "dev", "lo", "table", 100))

			got := Read(Site{Services: []Service{s}}).delivers(s, vip)

			if want := verb == "add"; got != want {
				t.Errorf("after route %s, %v is delivered: %v, want %v", verb, vip, got, want)
			}
		}
	}
}
