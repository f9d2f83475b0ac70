//go:build kernel

package ipvs_test

import (
	"net/netip"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

var (
	addr          = netip.MustParseAddrPort
	must          = ipvs.Must
	expectError   = ipvs.ExpectError
	expectMessage = ipvs.ExpectMessage
)

func expect[T any](t testing.TB, what string, got, want T) {
	t.Helper()
	ipvs.Expect(t, what, got, want)
}

// dial returns a client in a fresh network namespace.
func dial(t testing.TB) *ipvs.Client {
	t.Helper()
	ipvstest.Namespace(t)
	c, err := ipvs.Dial()
	must(t, err)
	t.Cleanup(func() { must(t, c.Close()) })
	return c
}

// apply makes changes written as ipvsadm commands.
func apply(t *testing.T, c *ipvs.Client, lines ...string) {
	t.Helper()
	var changes []ipvs.Change
	for _, line := range lines {
		change, err := ipvs.ParseChange(line)
		must(t, err)
		changes = append(changes, change)
	}
	must(t, c.Apply(changes)...)
}

// tableText returns the whole table in the format of ipvsadm -Sn.
func tableText(t *testing.T, c *ipvs.Client) string {
	t.Helper()
	table, err := c.Table()
	must(t, err)
	return table.String()
}

func destinations(t *testing.T, c *ipvs.Client, key ipvs.ServiceKey) []ipvs.DestinationEntry {
	t.Helper()
	list, err := c.Destinations(key)
	must(t, err)
	return list
}

// only returns the single element of a list, or ends the test.
func only[T any](t *testing.T, list []T) T {
	t.Helper()
	if len(list) != 1 {
		t.Fatalf("got %+v, want exactly one", list)
	}
	return list[0]
}

// ipvsadm runs the real program, and returns its output.
func ipvsadm(t *testing.T, args string) string {
	t.Helper()
	return ipvstest.Command(t, "ipvsadm", strings.Fields(args)...)
}

// restore loads a saved table with ipvsadm.
func restore(t *testing.T, text string) {
	t.Helper()
	cmd := exec.Command("ipvsadm", "-R")
	cmd.Stdin = strings.NewReader(text)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("ipvsadm -R: %v: %s", err, out)
	}
}

// addIPv6Link adds the interface d0 in 2001:db8::/64.
func addIPv6Link(t *testing.T) {
	t.Helper()
	ipvstest.Command(t, "ip", "link", "add", "d0", "type", "dummy")
	ipvstest.Command(t, "ip", "-6", "addr", "add", "2001:db8::2/64", "dev", "d0", "nodad")
	ipvstest.Command(t, "ip", "link", "set", "d0", "up")
}

// oneService returns changes that add a service with n destinations.
func oneService(n int) []ipvs.Change {
	s := ipvs.Service{ServiceKey: ipvs.AddrKey(ipvs.TCP, netip.MustParseAddrPort("10.0.0.1:80")), Scheduler: "rr"}
	changes := []ipvs.Change{{Op: ipvs.AddService, Service: s}}
	for i := range n {
		at := netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 1, byte(i >> 8), byte(i)}), 80)
		d := ipvs.Destination{Addr: at, Weight: 1}
		changes = append(changes, ipvs.Change{Op: ipvs.AddDestination, Service: s, Destination: d})
	}
	return changes
}

// manyServices returns changes that add services with destinations.
func manyServices(services, each int) []ipvs.Change {
	var changes []ipvs.Change
	for i := range services {
		key := ipvs.AddrKey(ipvs.TCP, netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 0, byte(i >> 8), byte(i)}), 80))
		s := ipvs.Service{ServiceKey: key, Scheduler: "rr"}
		changes = append(changes, ipvs.Change{Op: ipvs.AddService, Service: s})
		for j := range each {
			at := netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, byte(j + 1), byte(i >> 8), byte(i)}), 80)
			d := ipvs.Destination{Addr: at, Weight: 1}
			changes = append(changes, ipvs.Change{Op: ipvs.AddDestination, Service: s, Destination: d})
		}
	}
	return changes
}

// expectPrinted checks that the output of ipvsadm matches a pattern.
func expectPrinted(t *testing.T, pattern string, args ...string) {
	t.Helper()
	out := ipvstest.Command(t, "ipvsadm", args...)
	if !regexp.MustCompile(pattern).MatchString(out) {
		t.Errorf("ipvsadm %q prints\n%s\nwant a match of %s", args, out, pattern)
	}
}
