//go:build kernel

package e2e

import (
	"fmt"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	"luavs/ipvs"
)

const checkInterval = 2 * time.Second

// lossHosts are the real servers. The first is the one that fails.
var lossHosts = []string{"web1", "web2", "web3"}

// lastLossPort is the port of the latest trial. Connections stay in the kernel after their trial, and wlc
// would count them. So no two trials have the same port, even in consecutive processes.
var lastLossPort = uint16(2000 + os.Getpid()%8000)

// A lossSetup is a virtual server with three real servers. They have an HTTP check on the health port,
// with checkInterval, a timeout of one second, and three failures.
type lossSetup struct {
	forward, scheduler string // as in a policy
	ipv6               bool
	observe            bool // the policy has observe = true, and otherwise observe = false
	bare               bool // the policy has neither observe nor a scheduler, and its check has only a port
	handshakes         bool // observe is on, with its handshake probes
	failOpen           bool
	defaultTimeout     bool // LuaVS's checks have no timeout of their own
	oneWorker          bool // see lossServer
	rareChecks         bool // no scheduled check follows the first, and failures take no server down
	idleServices       int  // so many other virtual servers have no clients, and do not use the first server
	busyCPU            bool // see keepBusy
	patient            bool // the clients are patientClients instead of impatientClients
	expireNodestConn   bool // the sysctl of that name is 1, as the package sets it
}

// A lossLab counts the requests that fail when a server does.
type lossLab struct {
	*lab
	lossSetup
	port    uint16 // of the virtual server and the real servers
	servers []*lossServer

	clientGroups int // see newClients
}

// newLossLab creates the network. Except with NAT, responses go directly to a second interface of the client.
func newLossLab(t *testing.T, setup lossSetup) *lossLab {
	t.Helper()
	l := &lossLab{lab: newLab(t), lossSetup: setup}
	if l.ipv6 {
		l.addIPv6()
	}
	if l.expireNodestConn {
		l.sh("sysctl -qw net.ipv4.vs.expire_nodest_conn=1")
	}
	switch l.forward {
	case "nat":
		return l
	case "dr":
		l.direct(lossHosts...)
	case "tunnel":
		l.tunnel(lossHosts...)
	}
	l.addReturnPath()
	return l
}

func (l *lossLab) addIPv6() {
	l.t.Cleanup(func() { l.sh("echo 0 >/proc/sys/net/ipv6/conf/all/forwarding") })
	l.sh("echo 1 >/proc/sys/net/ipv6/conf/all/forwarding")
	l.ip("", "addr add fd00:10::100/64 dev to-client nodad\naddr add fd00:31::1/64 dev inner nodad")
	l.ip("-n client", "addr add fd00:10::1/64 dev eth0 nodad")
	for _, name := range lossHosts {
		l.ip("-n "+name, "addr add fd00:31::%s/64 dev eth0 nodad\nroute add ::/0 via fd00:31::1", web[name])
	}
}

func (l *lossLab) addReturnPath() {
	l.t.Cleanup(func() { l.ip("", "link del return") })
	l.ip("", "link add return master inner up type veth peer name eth1 netns client")
	l.ip("-n client", "addr add 192.168.31.254/24 dev eth1\naddr add fd00:31::254/64 dev eth1 nodad\nlink set eth1 up")
	l.sh("ip netns exec client sysctl -qw net.ipv4.conf.all.rp_filter=2")
	routes := "route add 10.10.31.1 via 192.168.31.254"
	if l.ipv6 {
		routes = "route add fd00:10::1 via fd00:31::254\naddr add fd00:10::100/128 dev lo"
	}
	for _, name := range lossHosts {
		l.ip("-n "+name, "%s", routes)
	}
}

// trial returns the lab for a subtest, with new servers on a new port.
func (l *lossLab) trial(t *testing.T) *lossLab {
	t.Helper()
	lastLossPort++
	next := &lossLab{lab: &lab{t: t, dir: t.TempDir()}, lossSetup: l.lossSetup, port: lastLossPort}
	t.Cleanup(func() { next.sh("ipvsadm -C; ip neigh flush dev inner") })
	for _, name := range lossHosts {
		next.servers = append(next.servers, next.lossServer(name, next.port, l.oneWorker))
	}
	return next
}

func (l *lossLab) vip() netip.AddrPort {
	if l.ipv6 {
		return netip.AddrPortFrom(netip.MustParseAddr("fd00:10::100"), l.port)
	}
	return netip.AddrPortFrom(netip.MustParseAddrPort(vipAddr).Addr(), l.port)
}

func (l *lossLab) addrOf(name string) netip.AddrPort {
	if l.ipv6 {
		return netip.AddrPortFrom(netip.MustParseAddr("fd00:31::"+web[name]), l.port)
	}
	return netip.AddrPortFrom(netip.MustParseAddr(ipOf(name)), l.port)
}

// idlePolicy declares virtual servers with three real servers each, on ports that no trial uses.
const idlePolicy = `for i = 1, %d do
  virtual_server("10.10.31.100:" .. 20000 + i) {
    check = check.http { port = %d }, observe = %s,
    real_server %q, real_server %q, real_server "%s:%[2]d",
  }
end
`

// writePolicy writes the policy, with a weight for every server, and returns its path.
func (l *lossLab) writePolicy(weight int) string {
	every, fall := checkInterval, 3
	if l.rareChecks {
		every, fall = time.Hour, 100
	}
	timeout := "'1s'"
	if l.defaultTimeout {
		timeout = "nil"
	}
	var text strings.Builder
	fmt.Fprintf(&text, "virtual_server %q {\n  forward = %q,\n", l.vip(), l.forward)
	if l.bare {
		fmt.Fprintf(&text, "  check = check.http { port = %d },\n", healthPort)
	} else {
		fmt.Fprintf(&text, "  scheduler = %q, observe = %s,\n", l.scheduler, l.observeField())
		fmt.Fprintf(&text, "  check = check.http { port = %d, every = %q, timeout = %s, fall = %d },\n", healthPort, every, timeout, fall)
	}
	if l.scheduler == "mh" {
		text.WriteString("  scheduler_flags = { 'mh-port', 'mh-fallback' },\n") // all clients have one address
	}
	if l.failOpen {
		text.WriteString("  fail_open = true,\n")
	}
	for _, name := range lossHosts {
		fmt.Fprintf(&text, "  real_server %q { weight = %d },\n", l.addrOf(name), weight)
	}
	text.WriteString("}\n")
	if l.idleServices > 0 {
		fmt.Fprintf(&text, idlePolicy, l.idleServices, healthPort, l.observeField(), l.addrOf("web2"), l.addrOf("web3"), ipOf("web3"))
	}
	return l.policy("loss.lua", text.String())
}

// observeField returns the value of observe in Lua.
func (l *lossLab) observeField() string {
	switch {
	case l.bare:
		return "nil"
	case l.handshakes:
		return "{ handshakes = true }"
	}
	return fmt.Sprint(l.observe)
}

// weights returns the weights of the virtual server in IPVS, by real server.
func (l *lossLab) weights() map[netip.AddrPort]int {
	l.t.Helper()
	weights := map[netip.AddrPort]int{}
	for _, service := range l.table(ipvs.AddrKey(ipvs.TCP, l.vip())) {
		for _, d := range service.Destinations {
			weights[d.Addr] = d.Weight
		}
	}
	return weights
}
