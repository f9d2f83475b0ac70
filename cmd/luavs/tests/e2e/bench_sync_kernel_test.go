//go:build kernel && soak

package e2e

import (
	"maps"
	"net/netip"
	"slices"
	"testing"
	"time"
)

const syncedPolicy = `virtual_server "10.0.0.1:80" {
  forward = "dr", scheduler = "rr", real_server "192.168.0.1:80", real_server "192.168.0.2:80",
}
vrrp "web" { interface = "eth0", id = 51, addresses = { "10.0.0.1" }, peers = { "10.0.0.2", "10.0.0.3" }, sync = "eth1" }`

// noRefresh is next to the kernel's defaults, at which LuaVS would turn on the periodic refresh.
const noRefresh = "net.ipv4.vs.sync_threshold='3 49'"

// A syncTrial opens connections through a pair, and then cuts off the master.
type syncTrial struct {
	name    string
	sysctls string // of both directors
	rate    int    // new connections per second
	packets int    // that each client sends at first, after its SYN
	starved bool   // the thread that receives sync messages has the lowest priority
	quiet   bool   // the connections then outlast their timeout with a few packets
}

func TestKernelSizingFailover(t *testing.T) {
	printRow("200,000 connections", "Reach the same server after a failover", "Sync messages dropped by the backup", "Opened per second")
	for _, trial := range []syncTrial{
		{name: "steady", rate: 2000, packets: 2},
		{name: "burst", rate: 200_000, packets: 2},
		{name: "starved backup", rate: 200_000, packets: 2, starved: true},
		{name: "starved backup with buffers", rate: 200_000, packets: 2, starved: true, sysctls: "net.ipv4.vs.sync_sock_size=16777216"},
		{name: "handshake only", rate: 2000, packets: 1},
		{name: "handshake only without refresh", rate: 2000, packets: 1, sysctls: noRefresh},
		{name: "quiet", rate: 2000, packets: 2, quiet: true},
		{name: "quiet without refresh", rate: 2000, packets: 2, quiet: true, sysctls: noRefresh},
	} {
		t.Run(trial.name, trial.run)
	}
}

func (trial syncTrial) run(t *testing.T) {
	const connections = 200_000
	const keepaliveEvery, keepalives = 8 * time.Minute, 2 // IPVS forgets a connection after 15 minutes
	p := newSyncedPair(t, trial.sysctls)
	master, backup := p.roles()
	if trial.starved {
		p.sh("for pid in $(pgrep ^ipvs-b); do chrt --idle -p 0 $pid; done")
	}
	g := p.generator(netip.AddrPortFrom(p.vip, 80), "web1", "web2")
	flows := g.newFlows(connections)

	before := map[flow]string{}
	began := time.Now()
	trial.atRate(flows, func(some []flow) {
		g.send(some, tcpSYN)
		for range trial.packets {
			g.send(some, tcpACK)
		}
		g.receive(tcpSYN, func(f flow, server string) { before[f] = server })
	})
	rate := int(connections / time.Since(began).Seconds())
	if len(before) != connections {
		t.Fatalf("only %d connections have reached a server", len(before))
	}
	for i := 0; trial.quiet && i < keepalives; i++ {
		time.Sleep(keepaliveEvery)
		trial.atRate(flows, func(some []flow) { g.send(some, tcpACK) })
	}
	time.Sleep(5 * time.Second) // the master holds back a message that is not full

	master.cut("outer")
	master.cut("inner")
	backup.awaitServing()
	after := g.trace(flows, tcpACK)
	maps.DeleteFunc(after, func(f flow, server string) bool { return server != before[f] })
	dropped := p.number("ip netns exec %s nstat -asz UdpRcvbufErrors | awk '/Udp/ { print $2 }'", backup.name)
	printRow(trial.name, len(after), dropped, rate)
}

// atRate calls send for one batch of flows after the other.
func (trial syncTrial) atRate(flows []flow, send func([]flow)) {
	pulse := time.NewTicker(packetsPerCall * time.Second / time.Duration(trial.rate))
	for some := range slices.Chunk(flows, packetsPerCall) {
		<-pulse.C
		send(some)
	}
}

func newSyncedPair(t *testing.T, sysctls string) *pair {
	p := newPair(t, "10.0.0.1")
	p.reloadIPVS(packageBits)
	p.addServers()
	for _, host := range []string{"web1", "web2"} {
		p.ip("-n "+host, "addr add %s/32 dev lo", p.vip)
	}
	p.sysctl("net.core.rmem_max", 16<<20) // these only limit sync_sock_size
	p.sysctl("net.core.wmem_max", 16<<20)
	p.policy("web.lua", syncedPolicy)
	for _, d := range p.lb {
		p.sh("ip netns exec %s sysctl -w net.ipv4.vs.expire_nodest_conn=1 %s", d.name, sysctls)
		t.Cleanup(func() { // what is left would keep the module in use
			p.sh("ip netns exec %s sh -c 'ipvsadm --stop-daemon master; ipvsadm --stop-daemon backup; ipvsadm -C'", d.name)
		})
		d.boot()
	}
	return p
}
