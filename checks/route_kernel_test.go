//go:build kernel

package checks

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/internal/testkit/checktest"
)

// runIP runs shell commands that change the network, and undo when the test ends.
func runIP(t testing.TB, undo string, commands ...string) {
	t.Helper()
	if undo != "" {
		t.Cleanup(func() { exec.Command("sh", "-c", undo).Run() })
	}
	for _, command := range commands {
		if out, err := exec.Command("sh", "-ec", command).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", command, err, out)
		}
	}
}

// setPingGroups sets which groups may ping without a raw socket.
func setPingGroups(t testing.TB, groups string) {
	t.Helper()
	if err := os.WriteFile("/proc/sys/net/ipv4/ping_group_range", []byte(groups), 0o644); err != nil {
		t.Fatal(err)
	}
}

// TestKernelRoutesByTheMark has a routing rule that rejects packets with a mark. Only checks with this mark must fail.
func TestKernelRoutesByTheMark(t *testing.T) {
	servers, _ := serversForRoutes(t)
	servers["icmp"] = netip.MustParseAddrPort("127.0.0.1:0")
	runIP(t, "ip rule add pref 0 lookup local; ip rule del pref 100; ip rule del pref 50",
		"ip rule add pref 50 fwmark 0x80000007 unreachable",
		"ip rule add pref 100 lookup local",
		"ip rule del pref 0")
	const mark = 0x80000007
	for _, m := range []uint32{0, mark - 1, mark} {
		kinds := checksWithRoute(t, connect.Route{Mark: m})
		kinds["icmp"] = ICMP{Route: connect.Route{Mark: m}}
		for kind, c := range kinds {
			want := checktest.Pass
			if m == mark {
				want = checktest.Fail(check.Unreachable, "network is unreachable")
			}
			t.Run(kind, func(t *testing.T) {
				got := ask(t, c, servers[kind])

				checktest.ExpectBut(t, got, want)
			})
		}
	}
}

// TestKernelSendsThroughTheInterface checks that packets leave through the interface of the check, although the routes
// lead to another one.
func TestKernelSendsThroughTheInterface(t *testing.T) {
	runIP(t, "ip link del left; ip link del right", "ip link add left type dummy; ip link add right type dummy",
		"ip addr add 10.9.0.1/24 dev left; ip link set left up; ip link set right up",
		"ip addr add 10.8.0.1/24 dev right")
	packets := func(name string) string {
		data, err := os.ReadFile("/sys/class/net/" + name + "/statistics/tx_packets")
		if err != nil {
			t.Fatal(err)
		}
		return string(data)
	}
	unused := netip.MustParseAddrPort("10.9.0.9:9")
	kinds := checksWithRoute(t, connect.Route{Interface: "right"})
	kinds["icmp"] = ICMP{Route: connect.Route{Interface: "right"}}
	for kind, c := range kinds {
		leftBefore := packets("left")
		rightBefore := packets("right")
		got := checktest.Ask(t, c, unused, 50*time.Millisecond)
		if got.Outcome != check.Fail || got.Cause != check.Timeout {
			t.Errorf("%s: got %+v, want a timeout", kind, got)
		}
		expect(t, kind+": packets through the interface of the route", packets("left"), leftBefore)
		if packets("right") == rightBefore {
			t.Errorf("%s: no packet went through the interface of the check, want at least one", kind)
		}
	}
}

func TestKernelPings(t *testing.T) {
	t.Cleanup(func() { setPingGroups(t, "1 0") })
	for groups, isRaw := range map[string]bool{"1 0": true, "0 0": false} {
		setPingGroups(t, groups)
		for _, host := range []string{"127.0.0.1", "::1"} {
			p := pinger{ICMP: ICMP{Count: 3, Replies: 3, TTL: 3}.withDefaults()}
			ctx, cancel := context.WithTimeout(t.Context(), checktest.Short)
			defer cancel()
			r := check.Start(ctx)

			err := p.ping(r, netip.AddrPortFrom(netip.MustParseAddr(host), 0))

			name := host + " with the groups " + groups
			expect(t, name+": error", err, nil)
			expect(t, name+": replies", len(p.Trips), 3)
			expect(t, name+": uses a raw socket", p.isRaw, isRaw)
		}
	}
}

// TestKernelPassesSilenceOnlyFromALiveNeighbour has a host that silently drops what is sent to it.
func TestKernelPassesSilenceOnlyFromALiveNeighbour(t *testing.T) {
	runIP(t, "ip link del quiet; ip netns del quiet",
		"ip netns add quiet; ip link add quiet up type veth peer name eth0 netns quiet; ip -n quiet link set eth0 up",
		"ip addr add 10.3.0.1/24 dev quiet; ip addr add fd03::1/64 dev quiet nodad",
		"ip -n quiet addr add 10.3.0.2/24 dev eth0; ip -n quiet route add blackhole 10.3.1.0/24",
		"ip route add 10.3.1.0/24 via 10.3.0.2; ip route add 10.3.2.0/24 via 10.3.0.9",
		"ip neigh add fd03::2 lladdr 02:00:00:00:00:02 dev quiet")
	for host, want := range map[string]check.Outcome{
		"10.3.1.1": check.Pass,
		"fd03::2":  check.Pass,
		"10.3.0.8": check.Fail,
		"fd03::8":  check.Fail,
		"10.3.2.1": check.Fail, // Its gateway is dead.
	} {
		got := checktest.Ask(t, UDP{}, netip.AddrPortFrom(netip.MustParseAddr(host), 514), checktest.Short)

		expect(t, host+": "+got.Reason, got.Outcome, want)
		expect(t, host+": is unreachable", got.Cause == check.Unreachable, want == check.Fail)
	}
}

// TestKernelReportsWhyAPingFails has a network 10.6.0.0/24 behind a router, to which the interface "wire" leads.
func TestKernelReportsWhyAPingFails(t *testing.T) {
	runIP(t, "ip netns del router; ip link del wire; ip link del void",
		"ip netns add router; ip link add wire type veth peer name eth0 netns router",
		"ip addr add 10.7.0.1/24 dev wire; ip link set wire up; ip addr add fd07::1/64 dev wire nodad",
		"ip -n router addr add 10.7.0.2/24 dev eth0; ip -n router link set eth0 up; ip -n router link set lo up",
		"ip -n router addr add fd07::2/64 dev eth0 nodad",
		"ip netns exec router sh -c 'echo 1 > /proc/sys/net/ipv4/ip_forward'",
		"ip netns exec router sh -c 'echo 1 > /proc/sys/net/ipv6/conf/all/forwarding'",
		"ip netns exec router sh -c 'echo 0 > /proc/sys/net/ipv4/icmp_ratelimit'",
		"ip netns exec router sh -c 'echo 0 > /proc/sys/net/ipv6/icmp/ratelimit'",
		"ip -n router link add far type dummy; ip -n router addr add 10.6.0.1/24 dev far; ip -n router link set far up",
		"ip -n router addr add fd06::1/64 dev far nodad",
		"ip -n router route add unreachable 10.5.0.0/24; ip -n router route add unreachable fd05::/64",
		"ip route add default via 10.7.0.2; ip -6 route add default via fd07::2",
		"echo 50 > /proc/sys/net/ipv4/neigh/wire/retrans_time_ms",
		"echo 50 > /proc/sys/net/ipv6/neigh/wire/retrans_time_ms",
		// Only the first network namespace has this setting.
		"[ ! -e /proc/sys/net/ipv4/route/error_cost ] || echo 0 > /proc/sys/net/ipv4/route/error_cost",
		"ip link add void type dummy; ip addr add 10.4.0.1/24 dev void; ip link set void up")
	t.Cleanup(func() { setPingGroups(t, "1 0") })
	for _, groups := range []string{"1 0", "0 0"} {
		setPingGroups(t, groups)
		for _, tt := range []struct {
			host  string
			check ICMP
			want  check.Result
		}{
			{"10.7.0.2", ICMP{}, checktest.Pass},
			{"10.6.0.1", ICMP{TTL: 1}, checktest.Pass}, // the router itself has it
			{"10.6.0.9", ICMP{TTL: 1}, checktest.Fail(check.Unreachable, "no route to host (0 of 1 answered)")},
			{"fd06::9", ICMP{TTL: 1}, checktest.Fail(check.Unreachable, "no route to host (0 of 1 answered)")},
			{"10.6.0.9", ICMP{}, checktest.Fail(check.Timeout, "no answer within 400ms (0 of 1 answered)")},
			{"10.5.0.1", ICMP{}, checktest.Fail(check.Unreachable, "no route to host (0 of 1 answered)")},
			{"fd05::1", ICMP{}, checktest.Fail(check.Unreachable, "")},
			// These two neighbours do not exist.
			{"10.7.0.9", ICMP{}, checktest.Fail(check.Unreachable, "no route to host (0 of 1 answered)")},
			{"fd07::9", ICMP{}, checktest.Fail(check.Unreachable, "no route to host (0 of 1 answered)")},
			{"10.4.0.9", ICMP{}, checktest.Fail(check.Timeout, "no answer within 400ms (0 of 1 answered)")},
			{
				"10.4.0.9",
				ICMP{Count: 3, Interval: 50 * time.Millisecond},
				checktest.Fail(check.Timeout, "no answer within 400ms (0 of 3 answered)"),
			},
		} {
			t.Run(tt.host, func(t *testing.T) {
				got := checktest.Ask(t, tt.check, netip.AddrPortFrom(netip.MustParseAddr(tt.host), 0), checktest.Short)
				if tt.want.Cause == check.Unreachable && tt.want.Reason == "" {
					tt.want.Reason = got.Reason
				}
				checktest.Expect(t, got, tt.want)
			})
		}
		for _, host := range []string{"10.5.0.1", "10.7.0.9", "fd05::1", "fd07::9"} {
			got := checktest.Ask(t, UDP{}, netip.AddrPortFrom(netip.MustParseAddr(host), 9), checktest.Short)
			if got.Cause != check.Unreachable {
				t.Errorf("UDP to %s: got %+v, want unreachable", host, got)
			}
		}
	}
}

func TestKernelRoutesThatDiscardPacketsFailEveryCheck(t *testing.T) {
	kinds := checksWithRoute(t, connect.Route{})
	kinds["icmp"] = ICMP{}
	discards := []string{
		"route %s blackhole", "route %s prohibit", "route %s unreachable", "route %s throw",
		"rule %s blackhole to", "rule %s prohibit to", "rule %s unreachable to",
	}
	for family, addr := range map[string]string{"-4": "10.7.0.9:80", "-6": "[fd00:7::9]:80"} {
		server := netip.MustParseAddrPort(addr)
		for _, discard := range discards {
			command := func(verb string) string {
				return fmt.Sprintf("ip %s %s %v", family, fmt.Sprintf(discard, verb), server.Addr())
			}
			t.Run(command("add"), func(t *testing.T) {
				runIP(t, command("del"), command("add"))
				for _, groups := range []string{"0 0", "1 0"} {
					setPingGroups(t, groups)
					for kind, c := range kinds {
						got := ask(t, c, server)
						if got.Cause != check.Unreachable {
							t.Errorf("%s: got %+v, want it unreachable", kind, got)
						}
					}
				}
			})
		}
	}
}

func TestKernelAnAddressWithoutItsInterfaceIsNoBlackhole(t *testing.T) {
	for addr, route := range map[string]connect.Route{
		"[fe80::9]:80": {},
		"[::1]:80":     {Source: netip.MustParseAddr("fe80::1")},
	} {
		for kind, c := range checksWithRoute(t, route) {
			got := ask(t, c, netip.MustParseAddrPort(addr))
			if got.Cause != check.Local {
				t.Errorf("%s to %s: got %+v, want a local fault", kind, addr, got)
			}
		}
	}
}

func TestKernelAnUnusableSourceIsNoFaultOfTheServer(t *testing.T) {
	const nonlocalBind = "/proc/sys/net/ipv4/ip_nonlocal_bind"
	runIP(t, "ip link del out; echo 0 >"+nonlocalBind, "echo 1 >"+nonlocalBind,
		"ip link add out type dummy; ip addr add 10.9.0.1/24 dev out; ip link set out up")
	for _, tt := range []struct {
		source, server string
		want           check.Cause
	}{
		{"127.0.0.1", "10.9.0.2:80", check.Local},
		{"10.9.0.7", "10.9.0.2:80", check.Local},
		{"10.9.0.1", "10.7.0.9:80", check.Unreachable},
	} {
		route := connect.Route{Source: netip.MustParseAddr(tt.source)}
		kinds := checksWithRoute(t, route)
		kinds["icmp"] = ICMP{Route: route}
		for kind, c := range kinds {
			got := ask(t, c, netip.MustParseAddrPort(tt.server))
			if got.Cause != tt.want {
				t.Errorf("%s from %s to %s: got %+v, want %s", kind, tt.source, tt.server, got, tt.want)
			}
		}
	}
}
