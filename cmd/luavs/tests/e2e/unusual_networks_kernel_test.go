//go:build kernel

package e2e

import (
	"cmp"
	"net/http"
	"slices"
	"testing"

	"luavs/cmd/luavs/doctor"
	"luavs/engine/model/problem"
	"luavs/internal/testkit/servertest"
)

// An unusualNetwork serves the clients of natVIP in a way that the diagnosis may not understand.
//
//	router 10.0.0.253 ─┬─ 10.0.0.2 director 192.168.0.254 ── web1 192.168.0.1
//	                   └─ 10.0.0.3 master, which serves the VIP itself if it has it
type unusualNetwork struct {
	about  string
	marked bool   // the virtual server has the mark 7
	client string // the host of the clients; by default the router

	// looksForgotten is true if no host has the VIP, so that only a client on another host can show that none needs to.
	looksForgotten bool

	// These scripts run on the director.
	setup  string
	change string // a harmless one, while the daemon runs
	lose   string // takes away the VIP or the rule, which must be a problem
}

// Parts of unusual networks.
const (
	addVIP       = "ip addr add 10.0.0.1/32 dev eth0\n"
	deleteVIP    = "ip addr del 10.0.0.1/32 dev eth0\n"
	routeVIPHere = "ip -n router route add 10.0.0.1 via 10.0.0.2\n"
	masterHasVIP = "ip -n master addr add 10.0.0.1/32 dev eth0; ip -n router neigh flush all\n"
	masterFails  = "ip -n master addr del 10.0.0.1/32 dev eth0\n"
	leaveSubnet  = "ip addr flush dev eth0; ip addr add 10.0.0.2/32 dev eth0; ip route add default via 10.0.0.253 dev eth0 onlink\n"
	localTable   = "ip route add local 10.0.0.1 dev lo table 100\n"
	mangle       = "\niptables -t mangle -A PREROUTING -d 10.0.0.1 -j "
	deleteRule   = "iptables -t mangle -D PREROUTING 1\n"
)

// deliveredByMark is a network that only the counters can show to work.
var deliveredByMark = unusualNetwork{
	about: "a routing rule by mark",
	setup: routeVIPHere + localTable + "ip rule add fwmark 9 table 100" + mangle + "MARK --set-mark 9",
}

func TestKernelUnusualNetworks(t *testing.T) {
	visitAll(t, []unusualNetwork{
		{about: "a backup behind proxy ARP", lose: "ip -n router route del 10.0.0.1", setup: `
			ip -n router link add eth1 up type veth peer name eth1 netns master
			ip -n master link set eth0 down; ip -n master link set eth1 up; ip -n master addr add 10.0.0.1/24 dev eth1
			ip -n router route add 10.0.0.1 dev eth1
			ip netns exec router sysctl -w net.ipv4.ip_forward=1 net.ipv4.conf.all.proxy_arp=1`},
	})
}

// The networks with nftables are in TestKernelDoctorUnusualNftables.
func TestExtendedKernelUnusualNetworks(t *testing.T) {
	visitAll(t, []unusualNetwork{
		{about: "the VIP on lo", setup: "ip addr add 10.0.0.1/32 dev lo", lose: "ip addr del 10.0.0.1/32 dev lo"},
		{about: "the VIP on a dummy interface", setup: "ip link add vip up type dummy; ip addr add 10.0.0.1/32 dev vip", lose: "ip link del vip"},
		{about: "a local route", setup: "ip route add local 10.0.0.1 dev lo", lose: "ip route del local 10.0.0.1 dev lo"},
		{about: "a cloud without subnets", setup: leaveSubnet + addVIP},
		{about: "a routing rule by interface", setup: routeVIPHere + localTable + "ip rule add iif eth0 table 100"},
		deliveredByMark,
		{about: "clients only on the director", client: "director", looksForgotten: true},
		{about: "a master with arp_ignore=2", lose: masterFails, setup: masterHasVIP + "ip netns exec master sysctl -w net.ipv4.conf.all.arp_ignore=2"},
		{about: "a routed VIP on a backup", setup: leaveSubnet + masterHasVIP},
		{about: "a VIP outside the subnet that moves", change: deleteVIP + masterHasVIP, setup: `
			ip addr flush dev eth0; ip addr add 10.0.0.130/25 dev eth0; ip route add default via 10.0.0.253
			` + addVIP},
		{about: "a filter against ARP spoofing", lose: masterFails, setup: masterHasVIP + `tc -n master qdisc add dev eth0 ingress
			tc -n master filter add dev eth0 ingress protocol arp flower arp_sip 0.0.0.0/32 action drop`},

		{about: "a mark by iptables", marked: true, setup: addVIP + mangle + "MARK --set-mark 7", lose: deleteRule},
		{about: "a mark by CONNMARK", marked: true, setup: addVIP + mangle + "CONNMARK --set-mark 7" + mangle + "CONNMARK --restore-mark", lose: deleteRule},
		{about: "a mark by two rules", marked: true, setup: addVIP + mangle + "MARK --or-mark 3" + mangle + "MARK --or-mark 4", lose: deleteRule},
		{about: "a mark by tc", marked: true, setup: addVIP + `tc qdisc add dev eth0 ingress
			tc filter add dev eth0 ingress protocol ip u32 match ip dst 10.0.0.1 action skbedit mark 7`},
		{about: "a backup without the rule", marked: true, setup: masterHasVIP},
		{about: "a former master without the rule", marked: true, setup: addVIP + mangle + "MARK --set-mark 7",
			change: deleteVIP + deleteRule + masterHasVIP, lose: masterFails},
	})
}

// TestExtendedKernelClientsOverruleALoss replaces the VIP by a routing rule.
func TestExtendedKernelClientsOverruleALoss(t *testing.T) {
	c := unusualNetwork{setup: addVIP}.open(t)
	c.daemon.awaitDiagnosis()
	c.on("director", deleteVIP)
	c.expectLoss(doctor.VIPMissing)

	c.expectConnections("director", natVIP, true) // which says nothing about other clients
	c.daemon.awaitDiagnosis()
	c.expectLoss(doctor.VIPMissing)

	c.on("director", deliveredByMark.setup)
	c.expectServed(natVIP, "through the rule")
	c.daemon.awaitProblems()
	c.endDaemon()
	c.daemon = c.runOn("director", c.site)
	c.daemon.awaitDiagnosis()
	c.daemon.expectOutput(0, string(doctor.VIPMissing), "status")
	c.expectFinding(doctor.VIPMissing, false)
}

func visitAll(t *testing.T, networks []unusualNetwork) {
	for _, n := range networks {
		t.Run(n.about, n.visit)
	}
}

// visit checks that neither the doctor nor the daemon has a problem, before the first client and after the last, and
// that both still notice a loss.
func (n unusualNetwork) visit(t *testing.T) {
	c := n.open(t)
	if n.looksForgotten {
		c.expectOnlyWarning()
		return
	}
	c.expectNoProblem()
	c.expectServed(natVIP, "at first")
	if n.change != "" {
		c.on("director", n.change)
		c.expectServed(natVIP, "after the change")
		c.daemon.awaitResyncs(resyncsPerFollowUp)
	}
	c.expectNoProblem()

	c.on("director", n.lose)
	switch {
	case n.lose == "":
	case n.marked:
		c.expectLoss(doctor.MarkNotSet)
	default:
		c.expectLoss(doctor.VIPMissing)
	}
}

// expectOnlyWarning checks that the daemon pages nobody.
func (c *clinic) expectOnlyWarning() {
	servertest.Await(c.t, func() error {
		status, err := c.daemon.status()
		warns := len(status.Open) == 1 && status.Open[0].Name == problem.VIPUnconfirmed
		return servertest.Want(warns, "want only a warning, got %+v, %v", status.Open, err)
	})
	c.expectServed(natVIP, "despite the warning")
}

// resyncsPerFollowUp is how often the daemon resyncs before it has surely read the firewall again.
const resyncsPerFollowUp = 7

// open builds the network, and starts a daemon.
func (n unusualNetwork) open(t *testing.T) *clinic {
	c := &clinic{lab: &lab{t: t, dir: t.TempDir(), servers: map[string]*http.Server{}}}
	c.segment("outer", "eth0", map[string]string{"director": "10.0.0.2/24", "master": "10.0.0.3/24", "router": "10.0.0.253/24"})
	c.segment("inner", "eth1", map[string]string{"director": "192.168.0.254/24", "web1": "192.168.0.1/24"})
	c.on("director", "sysctl -w net.ipv4.ip_forward=1; ip -n web1 route add default via 192.168.0.254\n"+n.setup)
	c.start("web1")
	c.start("master")
	transport := &http.Transport{DisableKeepAlives: true, DialContext: c.dialFrom(cmp.Or(n.client, "router"))}
	c.client = &http.Client{Timeout: clientTimeout, Transport: transport}
	policy := `virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }`
	if n.marked {
		policy = `virtual_server { fwmark = 7, real_server "192.168.0.1:80" }`
	}
	c.site = c.policy("site.lua", policy)
	c.daemon = c.runOn("director", c.site)
	return c
}

func (c *clinic) expectNoProblem() {
	c.t.Helper()
	c.daemon.expectNoAlarm()
	if findings := c.examine(); slices.ContainsFunc(findings, doctor.Finding.IsProblem) {
		c.t.Errorf("a false alarm of the doctor: %+v", findings)
	}
}

func (c *clinic) expectLoss(name doctor.Name) {
	c.t.Helper()
	isLoss := func(f doctor.Finding) bool {
		return f.Name == name && f.IsProblem() && f.Confidence == doctor.Lost
	}
	servertest.Await(c.t, func() error {
		status, err := c.daemon.status()
		return servertest.Want(slices.ContainsFunc(status.Findings, isLoss), "want %s from the daemon, got %+v, %v", name, status.Findings, err)
	})
	servertest.Await(c.t, func() error {
		findings := c.examine()
		return servertest.Want(slices.ContainsFunc(findings, isLoss), "want %s from the doctor, got %+v", name, findings)
	})
}
