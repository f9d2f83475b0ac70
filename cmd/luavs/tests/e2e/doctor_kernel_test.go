//go:build kernel

package e2e

import (
	"fmt"
	"net"
	"os"
	"slices"
	"testing"

	"luavs/cmd/luavs/doctor"
)

// Parts of networks.
const (
	track          = "sysctl -w net.ipv4.vs.conntrack=1\n"
	markPackets    = "iptables -t mangle -A PREROUTING -d 10.7.0.1 -p tcp --dport 80 -j MARK --set-mark 7"
	forgetDirector = "ip -n router neigh flush dev eth0"
	wrongGateway   = "ip -n web1 route replace default via 192.168.0.253; ipvsadm -Z\n" // rates take seconds to fall to zero
	rightGateway   = "ip -n web1 route replace default via 192.168.0.254\n"

	// allowlist replaces the ban of the outsider.
	allowlist = `iptables -F; iptables -P INPUT DROP
		iptables -A INPUT -s 10.9.0.0/28 -p tcp --dport 80 -j ACCEPT
`
	statefulInput = allowlist + `iptables -I INPUT -m conntrack --ctstate INVALID -j DROP
		iptables -I INPUT -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT
`
	statefulForward = "iptables -P FORWARD DROP; iptables -A FORWARD -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT\n"
)

// correctNetworks serve their clients, so they must raise neither a problem nor a hint.
var correctNetworks = []network{
	{about: "an allowlist", setup: allowlist, undo: resetFirewall},
	{about: "an exception in DOCKER-USER", undo: resetFirewall, setup: `iptables -P FORWARD DROP; iptables -N DOCKER-USER
		iptables -A FORWARD -j DOCKER-USER; iptables -A DOCKER-USER -i eth1 -o eth0 -j ACCEPT`},
	{about: "a DR server that admits only clients to the VIP", host: "web2", undo: "iptables -F",
		setup: "iptables -A INPUT -d 10.0.0.3 ! -s 10.9.0.0/24 -j DROP"},
	{about: "a NAT server that bans a client", host: "web1", setup: "iptables -A INPUT -s 10.9.0.10 -j DROP", undo: "iptables -F",
		client: func(c *clinic) error {
			c.get(secondClient, natVIP)
			c.daemon.awaitDiagnosis() // while no other client comes
			return nil
		}},
}

var moreCorrectNetworks = []network{
	{about: "one-way syslog without forwarding", policy: `virtual_server "10.0.0.1:514" { protocol = "udp", real_server "192.168.0.1:514" }`,
		setup:  "ipvsadm -A -u 10.0.0.1:514; ipvsadm -a -u 10.0.0.1:514 -r 192.168.0.1 -m; sysctl -w net.ipv4.ip_forward=0 net.ipv4.vs.expire_nodest_conn=1",
		undo:   "ipvsadm -D -u 10.0.0.1:514; sysctl -w net.ipv4.ip_forward=1",
		client: func(c *clinic) error { return c.sendDatagram("514", false) }},
	{about: "a NAT server with a route to its clients only", host: "web1", undo: "ip route del 10.9.0.0/24\n" + rightGateway,
		setup: "ip route replace default via 192.168.0.253; ip route add 10.9.0.0/24 via 192.168.0.254"},
	{about: "masquerading that no server needs", setup: "iptables -t nat -A POSTROUTING -j MASQUERADE", undo: resetFirewall},
	{about: "source NAT for NAT servers alone", undo: rightGateway + resetFirewall,
		setup: track + wrongGateway + "iptables -t nat -A POSTROUTING -m ipvs --vmethod MASQ -j MASQUERADE"},
	{about: "a stateful firewall that does not track DR", undo: resetFirewall,
		setup: track + statefulInput + statefulForward + "iptables -t raw -A PREROUTING -m iprange --dst-range 10.0.0.3-10.0.0.7 -j CT --notrack"},
}

// brokenNetworks has one for each way in which the doctor learns of a fault, or keeps a fix from doing harm.
var brokenNetworks = []network{
	{want: doctor.VIPMissing, lost: true, vip: natVIP, setup: "ip addr del 10.0.0.1/32 dev eth0"},
	{want: doctor.NoRouteToServer, vip: natVIP, setup: "ip route add blackhole 192.168.0.0/30"},
	{want: doctor.NeighbourWrong, vip: drVIP, setup: "ip neigh replace 192.168.0.2 dev eth1 lladdr 02:00:00:00:00:01"},
	{want: doctor.ServerIgnoresVIP, vip: drVIP, host: "web2", setup: "ip addr del 10.0.0.3/32 dev lo"},
	{want: doctor.ServerGateway, vip: natVIP, setup: wrongGateway},
	{want: doctor.ForwardingOff, advised: true, vip: natVIP, setup: "sysctl -w net.ipv4.ip_forward=0"},

	{about: "a closed port", want: doctor.FirewallDrops, named: true, advised: true, vip: natVIP,
		setup: "iptables -A INPUT -d 10.0.0.1 -j DROP", undo: resetFirewall},
	{about: "tracked DR", want: doctor.FirewallDrops, vip: drVIP, setup: track + statefulInput, undo: resetFirewall},
	{about: "untracked DR", want: doctor.FirewallDropsFIN, hint: true, setup: statefulInput, undo: resetFirewall, client: (*clinic).closeConnection},
	{about: "NAT needs the tracking that breaks DR", want: doctor.SNATUntracked, advised: true, vip: natVIP, undo: rightGateway + resetFirewall,
		setup: statefulInput + wrongGateway + "iptables -t nat -A POSTROUTING -o eth1 -j MASQUERADE"},
	{want: doctor.DNATUntracked, vip: "10.0.0.1:8080", undo: resetFirewall,
		setup: "iptables -t nat -A PREROUTING -d 10.0.0.1 -p tcp --dport 8080 -j DNAT --to 10.0.0.1:80"},
	{about: "source routing", want: doctor.NoRouteToClient, named: true, advised: true, vip: natVIP,
		setup: "ip route add default via 10.0.0.253 table 100; ip rule add from 10.0.0.1 table 100; ip rule add from 10.7.0.1 table 100; ip route del default",
		undo:  "ip route add default via 10.0.0.253; ip route flush table 100"},
	{want: doctor.MarkNotSet, lost: true, vip: markedVIP, setup: "iptables -t mangle -F; ipvsadm -Z", byHand: markPackets},
	{want: doctor.MarkNotLocal, hint: true, vip: markedVIP, setup: "ip route del local 10.7.0.1 dev lo"},
}

var moreBrokenNetworks = []network{
	{want: doctor.VIPTentative, vip: natVIP6, setup: `ip addr del fd00::1/128 dev eth0
		ip -n router addr add fd00::1/128 dev eth0 nodad; ip addr add fd00::1/128 dev eth0
		until ip addr show dadfailed | grep -q fd00::1; do :; done; ip -n router addr del fd00::1/128 dev eth0`},
	{want: doctor.VIPMissing, lost: true, vip: natVIP6, setup: "ip addr del fd00::1/128 dev eth0"},
	{want: doctor.VIPUnanswered, hint: true, vip: natVIP6, setup: "ip addr del fd00::1/128 dev eth0; ip addr add fd00::1/128 dev lo; " + forgetDirector},
	{want: doctor.VIPUnanswered, hint: true, vip: natVIP, setup: "sysctl -w net.ipv4.conf.eth0.arp_ignore=8; " + forgetDirector},
	{want: doctor.ReversePath, named: true, advised: true, vip: drVIP, undo: "ip route del 10.9.0.0/24",
		setup: "sysctl -w net.ipv4.conf.eth0.rp_filter=1; ip route add 10.9.0.0/24 via 192.168.0.253"},
	{about: "only SYNs may be new", want: doctor.FirewallDrops, vip: natVIP, undo: resetFirewall,
		setup: "iptables -A INPUT -d 10.0.0.1 -p tcp ! --syn -m state --state NEW -j DROP"},
	{about: "no forwarding at all", want: doctor.FirewallDrops, vip: natVIP6, setup: "ip6tables -P FORWARD DROP", undo: resetFirewall},
	{about: "untracked responses", want: doctor.FirewallDrops, vip: natVIP, setup: statefulInput + statefulForward, undo: resetFirewall},
	{about: "no tunnels", want: doctor.FirewallDrops, advised: true, vip: tunnelVIP, setup: "iptables -A OUTPUT -p 4 -j DROP", undo: resetFirewall},
	{about: "a ban", want: doctor.FirewallDrops, named: true, advised: true, vip: natVIP, undo: resetFirewall,
		setup: "iptables -A INPUT -s 10.9.0.0/24 -d 10.0.0.1 -j DROP"},
	{want: doctor.FirewallDNAT, hint: true, advised: true, vip: natVIP, undo: resetFirewall,
		setup: "iptables -t nat -A PREROUTING -d 10.0.0.1 -p tcp -j REDIRECT --to-ports 81"},
	{want: doctor.SNATUnderDR, vip: drVIP, setup: track + "iptables -t nat -A POSTROUTING -o eth1 -j MASQUERADE", undo: resetFirewall},
	{want: doctor.MarkLoops, hint: true, vip: markedVIP, undo: "ip route flush table 100\n" + resetFirewall,
		setup: track + "ip rule add fwmark 7 table 100; ip route add local default dev lo table 100; iptables -t nat -A POSTROUTING -d 192.168.0.1 -j MASQUERADE"},
	{want: doctor.DefenseDrops, vip: natVIP, setup: "sysctl -w net.ipv4.vs.am_droprate=1 net.ipv4.vs.drop_packet=3"},
	{want: doctor.NoRouteToServer, vip: natVIP6, setup: "ip route add unreachable fd01::/126"},
	{want: doctor.ServerNotOnLink, vip: drVIP, setup: "ip route add 192.168.0.2 via 10.0.0.253"},
	{want: doctor.ServerIgnoresVIP, vip: drVIP6, host: "web2", setup: "ip addr del fd00::3/128 dev lo"},
	{want: doctor.ServerIgnoresVIP, vip: tunnelVIP, host: "web2", setup: "sysctl -w net.ipv4.conf.all.rp_filter=1"},
	{want: doctor.ServerIgnoresVIP, vip: tunnelVIP6, host: "web2", setup: "ip link set ip6tnl0 down"},
	{about: "a server for both NAT and DR", want: doctor.ServerGateway, vip: "10.0.0.2:80",
		policy: `virtual_server "10.0.0.2:80" { real_server "192.168.0.2:80" }
			virtual_server "10.0.0.3:80" { forward = "dr", real_server "192.168.0.2:80" }`,
		setup: "ipvsadm -A -t 10.0.0.2:80; ipvsadm -a -t 10.0.0.2:80 -r 192.168.0.2 -m",
		undo:  "ipvsadm -D -t 10.0.0.2:80; ip -n web2 route flush table 1000"},
	{want: doctor.OnePacketNAT, policy: `virtual_server "10.0.0.1:53" { protocol = "udp", one_packet = true, real_server "192.168.0.1:53" }`,
		setup: "ipvsadm -A -u 10.0.0.1:53 --ops; ipvsadm -a -u 10.0.0.1:53 -r 192.168.0.1 -m", byHand: "ipvsadm -E -u 10.0.0.1:53 -s wlc",
		undo: "ipvsadm -D -u 10.0.0.1:53", client: func(c *clinic) error { return c.sendDatagram("53", true) }},
	{about: "connection limits", want: doctor.NoServer, vip: "10.0.0.2:80",
		policy: `virtual_server "10.0.0.2:80" { real_server "192.168.0.1:80" { upper_threshold = 1 } }`,
		setup:  "ipvsadm -A -t 10.0.0.2:80; ipvsadm -a -t 10.0.0.2:80 -r 192.168.0.1 -m -x 1",
		byHand: "ipvsadm -e -t 10.0.0.2:80 -r 192.168.0.1 -m -x 0", undo: "ipvsadm -D -t 10.0.0.2:80"},
	{want: doctor.FTPData, hint: true, policy: `virtual_server "10.0.0.1:21" { real_server "192.168.0.1:21" }`,
		setup: "ipvsadm -A -t 10.0.0.1:21; ipvsadm -a -t 10.0.0.1:21 -r 192.168.0.1 -m", byHand: "ipvsadm -E -t 10.0.0.1:21 -s wlc -p 300",
		undo: "ipvsadm -D -t 10.0.0.1:21", client: (*clinic).openPassiveFTP},
	{want: doctor.ForwardingOff, advised: true, vip: natVIP, setup: "sysctl -w net.ipv4.conf.eth1.forwarding=0"},
	{want: doctor.ForwardingOff, advised: true, vip: natVIP6, setup: "sysctl -w net.ipv6.conf.all.forwarding=0"},
	{want: doctor.NoRouteToClient, hint: true, advised: true, vip: natVIP, setup: "ip route add blackhole 10.9.0.0/24"},
	{want: doctor.NoRouteToClient, named: true, advised: true, vip: natVIP6, setup: "ip route add prohibit fd09::/64"},
	{want: doctor.AcceptLocal, hint: true, vip: drVIP, host: "web2", setup: "ip route replace default via 192.168.0.254",
		undo: "ip route replace default via 192.168.0.253"},
	{want: doctor.InterfaceDown, vip: drVIP, setup: "ip link set eth1 down"},
}

func TestKernelDoctor(t *testing.T) {
	openClinic(t, someServices(natVIP, natVIP6, drVIP, tunnelVIP, markedVIP)).see(correctNetworks, brokenNetworks)
}

func TestExtendedKernelDoctor(t *testing.T) {
	c := openClinic(t, clinicServices)
	c.see(moreCorrectNetworks, moreBrokenNetworks)

	c.on("web2", "sysctl -w net.ipv4.conf.all.arp_ignore=0") // no client is on that network, so none fails
	c.applyFixes(c.diagnose(network{want: doctor.ServerAnswersARP, hint: true}))
	c.expectCorrect(network{about: "after all fixes"})

	// The kernel starts no sync daemon while a tunnel mixes address families.
	for _, vip := range []string{"10.0.0.7:80", "[fd00::7]:80"} {
		c.on("director", "ipvsadm -D -t "+vip)
		delete(c.services, vip)
	}
	c.treat(network{want: doctor.BackupOnly, vip: natVIP, undo: "ipvsadm --stop-daemon backup",
		setup: "ipvsadm --start-daemon backup --mcast-interface eth1; sysctl -w net.ipv4.vs.backup_only=1"})
}

// expectFinding checks whether luavs doctor has a finding.
func (c *clinic) expectFinding(name doctor.Name, want bool, args ...string) {
	c.t.Helper()
	findings := c.examine(append(args, c.site)...)
	if slices.ContainsFunc(findings, func(f doctor.Finding) bool { return f.Name == name }) != want {
		c.t.Fatalf("want %s: %v, got %+v", name, want, findings)
	}
}

// TestKernelDoctorAdvice follows the advice for a director that is also a client or a real server.
func TestKernelDoctorAdvice(t *testing.T) {
	c := newClinic(t, clinicServices)
	c.site = c.policy("site.lua", fmt.Sprintf("virtual_server %q { %s }", drVIP, clinicServices[drVIP]))
	c.on("director", "ipvsadm -A -t "+drVIP+" -s rr; ipvsadm -a -t "+drVIP+" -r 192.168.0.2 -g")
	script, _ := c.doctor("--server", "192.168.0.2", c.site)
	c.on("web2", string(script))
	c.expectServed(drVIP, "in the healthy network")
	c.expectFinding(doctor.DirectorsLoop, false)

	c.expectConnections("director", drVIP, false)
	c.expectFinding(doctor.ClientOnDirector, true, "--client", "192.168.0.254")
	c.on("director", "sysctl -w net.ipv4.conf.eth1.accept_local=1 net.ipv4.conf.eth1.rp_filter=2")
	bound := &net.Dialer{Timeout: clientTimeout, LocalAddr: &net.TCPAddr{IP: net.ParseIP("192.168.0.254")}}
	conn, err := c.dialWith("director", bound)(t.Context(), "tcp", drVIP)
	if err != nil {
		t.Fatalf("a client that is bound to another address: %v", err)
	}
	conn.Close()

	c.start("director")
	c.on("director", "ipvsadm -a -t "+drVIP+" -r 192.168.0.254 -g")
	c.on("web2", "ipvsadm -A -t "+drVIP+" -s rr; ipvsadm -a -t "+drVIP+" -r 192.168.0.254 -g")
	eventually(t, "a client's packets loop", func() bool {
		_, err := c.askAt(drVIP)
		return err != nil
	})
	c.expectFinding(doctor.DirectorsLoop, true)
	c.on("director", "sysctl -w net.ipv4.vs.backup_only=1")
	c.on("web2", "sysctl -w net.ipv4.vs.backup_only=1; ipvsadm --start-daemon backup --mcast-interface eth1")
	t.Cleanup(func() { c.on("web2", "ipvsadm --stop-daemon backup") })
	for _, server := range []string{"director", "web2"} {
		eventually(t, server+" serves a client", func() bool {
			name, err := c.askAt(drVIP)
			if err != nil {
				t.Fatalf("with backup_only: %v", err)
			}
			return name == server
		})
	}
	c.expectFinding(doctor.DirectorsLoop, false)
}

// TestKernelDoctorGlobalSettings breaks what network namespaces share.
func TestKernelDoctorGlobalSettings(t *testing.T) {
	if !inGuest(t) {
		return
	}
	c := &clinic{lab: newLab(t)}
	c.sh("ip netns attach director %d", os.Getpid())
	c.start("web1")
	c.site = c.policy("site.lua", `virtual_server "10.10.31.100:80" { scheduler = "nq", real_server "192.168.31.101:80" }`)
	asks := func(c *clinic) error {
		_, err := c.ask()
		return err
	}
	loader := c.sh("cat /proc/sys/kernel/modprobe")
	t.Cleanup(func() { c.sh("ip netns del director; sysctl -w kernel.modprobe=%s", loader) })

	c.sh("modprobe -r ip_vs_nq; echo >/proc/sys/kernel/modprobe")
	c.daemon = c.run(c.site, "--resync", "1s")
	c.treat(network{want: doctor.ModuleMissing, client: asks, undo: "sysctl -w kernel.modprobe=" + loader})
	c.endDaemon()

	c.on("director", "iptables -A INPUT -m state --state NEW; sysctl -w net.ipv4.vs.conntrack=1")
	t.Cleanup(func() { c.on("director", "iptables -F; sysctl -w net.ipv4.vs.conntrack=0") })
	c.askMany(3)
	c.treat(network{want: doctor.ConntrackFull, client: asks, setup: "sysctl -w net.netfilter.nf_conntrack_max=1"})
}

func TestKernelDoctorGlobalSettingsOfTheModule(t *testing.T) {
	if !inGuest(t) {
		return
	}
	c := &clinic{lab: newLab(t)}
	c.sh("ip netns attach director %d", os.Getpid())
	t.Cleanup(func() { c.sh("ip netns del director; %s; modprobe ip_vs", unloadIPVS) })
	c.site = c.policy("site.lua", `virtual_server "10.10.31.100:80" { real_server "192.168.31.101:80" }`)
	for bits, isTooSmall := range map[int]bool{8: true, 18: false} {
		c.sh("%s; modprobe ip_vs conn_tab_bits=%d", unloadIPVS, bits)
		c.sh("ipvsadm -A -t %s; ipvsadm -a -t %[1]s -r %s -m", vipAddr, ipOf("web1"))
		c.generator(vipKey().Addr).establish(3000)
		c.expectFinding(doctor.FewBuckets, isTooSmall, "--passive")
	}
}
