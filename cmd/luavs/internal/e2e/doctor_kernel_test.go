//go:build kernel

package e2e

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/checks/servertest"
	"luavs/cmd/luavs/internal/diagnosis"
)

// The virtual servers of the clinic.
const (
	natVIP     = "10.0.0.1:80"
	drVIP      = "10.0.0.3:80"
	tunnelVIP  = "10.0.0.4:80"
	markedVIP  = "10.7.0.1:80"
	natVIP6    = "[fd00::1]:80"
	drVIP6     = "[fd00::3]:80"
	tunnelVIP6 = "[fd00::4]:80"
)

var clinicServices = map[string]string{
	natVIP:         `real_server "192.168.0.1:80"`,
	drVIP:          `forward = "dr", real_server "192.168.0.2:80"`,
	tunnelVIP:      `forward = "tunnel", real_server "192.168.0.2:80"`,
	"10.0.0.5:80":  `forward = "tunnel", tunnel = "gre", real_server "192.168.0.2:80"`,
	"10.0.0.6:80":  `forward = "tunnel", tunnel = { type = "gue", port = 6080 }, real_server "192.168.0.2:80"`,
	"10.0.0.7:80":  `forward = "tunnel", real_server "[fd01::2]:80"`,
	markedVIP:      `fwmark = 7, real_server "192.168.0.1:80"`,
	natVIP6:        `real_server "[fd01::1]:80"`,
	drVIP6:         `forward = "dr", real_server "[fd01::2]:80"`,
	tunnelVIP6:     `forward = "tunnel", real_server "[fd01::2]:80"`,
	"[fd00::5]:80": `forward = "tunnel", tunnel = "gre", real_server "[fd01::2]:80"`,
	"[fd00::7]:80": `forward = "tunnel", real_server "192.168.0.2:80"`,
}

var clinicHosts = map[string]string{"": "director", "192.168.0.1": "web1", "fd01::1": "web1", "192.168.0.2": "web2", "fd01::2": "web2"}

// A clinic is a network to break. The IPv6 addresses end like the IPv4 ones, in fd09::, fd00:: and fd01::.
//
//	client 10.9.0.9 ── router ─┬─ 10.0.0.2 director 192.168.0.254 ─┬─ web1 192.168.0.1 (NAT)
//	                           └─────────────────── 192.168.0.253 ─┴─ web2 192.168.0.2
type clinic struct {
	*lab
	site string
}

func newClinic(t *testing.T) *clinic {
	c := &clinic{lab: &lab{t: t, dir: t.TempDir(), servers: map[string]*http.Server{}}}
	c.sh("modprobe ipv6 || true")
	c.segment("far", "eth2", map[string]string{"client": "10.9.0.9/24", "router": "10.9.0.253/24"})
	c.segment("outer", "eth0", map[string]string{"director": "10.0.0.2/24", "router": "10.0.0.253/24"})
	c.segment("inner", "eth1", map[string]string{
		"director": "192.168.0.254/24", "router": "192.168.0.253/24", "web1": "192.168.0.1/24", "web2": "192.168.0.2/24",
	})
	const forward = "sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1 net.ipv6.conf.all.keep_addr_on_down=1"
	c.on("router", forward)
	c.on("director", forward+"; iptables-legacy -t mangle -A PREROUTING -d 10.7.0.1 -p tcp --dport 80 -j MARK --set-mark 7")
	c.ip("-n client", "addr add fd09::9/64 dev eth2 nodad\nroute add default via 10.9.0.253\nroute add ::/0 via fd09::253")
	c.ip("-n router", "addr add fd09::253/64 dev eth2 nodad\naddr add fd00::253/64 dev eth0 nodad\naddr add fd01::253/64 dev eth1 nodad\nroute add 10.7.0.1 via 10.0.0.2")
	c.ip("-n web1", "addr add fd01::1/64 dev eth1 nodad")
	c.ip("-n web2", "addr add fd01::2/64 dev eth1 nodad\nroute add default via 192.168.0.253\nroute add ::/0 via fd01::253")
	setup := `addr add fd00::2/64 dev eth0 nodad
addr add fd01::254/64 dev eth1 nodad
route add default via 10.0.0.253
route add ::/0 via fd00::253
route add local 10.7.0.1 dev lo`
	policy := ""
	for vip, fields := range clinicServices {
		if vip == markedVIP {
			policy += fmt.Sprintf("virtual_server { %s }\n", fields)
			continue
		}
		policy += fmt.Sprintf("virtual_server %q { %s }\n", vip, fields)
		setup += "\naddr add " + strings.Trim(strings.TrimSuffix(vip, ":80"), "[]") + " dev eth0 nodad"
	}
	c.ip("-n director", "%s", setup)
	c.site = c.policy("site.lua", policy)
	c.start("web1")
	c.start("web2")
	c.client = &http.Client{Timeout: 3 * time.Second, Transport: &http.Transport{DisableKeepAlives: true, DialContext: c.dialFrom("client")}}
	return c
}

// on runs a script on a host. There, iptables is the legacy variant, the only one that User Mode Linux supports.
func (c *clinic) on(host, script string) {
	c.t.Helper()
	if script != "" {
		c.sh("ip netns exec %s sh -e <<'SCRIPT'\nalias iptables=iptables-legacy ip6tables=ip6tables-legacy\n%s\nSCRIPT", host, script)
	}
}

func (c *clinic) doctor(args ...string) (out []byte, exitCode int) {
	cmd := luavsOn("director", append([]string{"doctor", "--listen", filepath.Join(c.dir, "director.sock")}, args...)...)
	out, _ = cmd.CombinedOutput()
	return out, cmd.ProcessState.ExitCode()
}

// examine returns the findings, and checks that the exit code agrees with them.
func (c *clinic) examine(args ...string) []diagnosis.Finding {
	c.t.Helper()
	out, code := c.doctor(append(args, "--json")...)
	var report struct{ Findings []diagnosis.Finding }
	err := json.Unmarshal(out, &report)
	affected := slices.ContainsFunc(report.Findings, func(f diagnosis.Finding) bool { return f.Severity == diagnosis.Problem })
	if err != nil || affected != (code == 1) {
		c.t.Fatalf("exit code %d, %v: %s", code, err, out)
	}
	return report.Findings
}

func (c *clinic) expectServed(vip, when string) {
	c.t.Helper()
	eventually(c.t, 6*soon, vip+" serves "+when, func() bool {
		_, err := c.askAt(vip)
		return err == nil
	})
}

func (c *clinic) expectHealthy(args ...string) {
	c.t.Helper()
	for vip := range clinicServices {
		c.expectServed(vip, "in the healthy network")
	}
	for _, f := range c.examine(args...) {
		if f.Name != diagnosis.NotPersistent && !strings.Contains(f.Evidence, "no luavs answers") {
			c.t.Errorf("false alarm: %+v", f)
		}
	}
}

// An ailment is a way to break the clinic.
type ailment struct {
	name    diagnosis.Name
	hint    bool // it may be intended
	named   bool // the operator names the client
	byRates bool // it shows only once the kernel's packet rates have fallen
	vip     string
	host    string // where cause and cleanup run; by default the director
	cause   string
	cleanup string
}

// treat breaks the network, sees a client fail, runs the printed fix, and sees the client served.
func (c *clinic) treat(a ailment) {
	c.t.Helper()
	host := cmp.Or(a.host, "director")
	c.on(host, a.cause)
	eventually(c.t, 2*soon, "clients fail after "+a.cause, func() bool {
		_, err := c.askAt(a.vip)
		return err != nil
	})
	c.cure(a)
	c.expectServed(a.vip, "after the fix for "+a.cause)
	c.on(host, a.cleanup)
}

func (c *clinic) cure(a ailment) {
	c.t.Helper()
	done := map[string]bool{}
	for _, f := range c.diagnose(a) {
		fix := strings.Join(f.Fix, "\n")
		if !done[fix] {
			c.t.Logf("%s: %s: %s", f.Name, f.Evidence, fix)
			c.on(clinicHosts[f.FixOn], fix)
			done[fix] = true
		}
	}
}

// diagnose returns the findings about an ailment. Their severity can depend on waiting clients, and on the
// kernel's packet rates, which take seconds to fall to zero. So it waits for the right one while a client tries.
func (c *clinic) diagnose(a ailment) []diagnosis.Finding {
	c.t.Helper()
	args := []string{c.site}
	if a.named {
		args = append(args, "--client", "10.9.0.9", "--client", "fd09::9")
	}
	var right []diagnosis.Finding
	servertest.AwaitWithin(c.t, time.Minute, func() error {
		all := c.examine(args...)
		named := slices.DeleteFunc(slices.Clone(all), func(f diagnosis.Finding) bool { return f.Name != a.name })
		right = slices.DeleteFunc(slices.Clone(named), func(f diagnosis.Finding) bool { return (f.Severity == diagnosis.Hint) != a.hint })
		if len(right) > 0 {
			return nil
		}
		err := fmt.Errorf("after %s, want %s (hint: %v), got %+v", a.cause, a.name, a.hint, all)
		if len(named) == 0 && !a.byRates || a.vip == "" {
			c.t.Fatal(err)
		}
		c.askAt(a.vip)
		return err
	})
	return right
}

const (
	wrongGateway   = "ip -n web1 route replace default via 192.168.0.253; ipvsadm -Z" // rates take seconds to fall to zero
	forgetDirector = "ip -n router neigh flush dev eth0"
)

// ailments run in this order, and each fix stays in place.
var ailments = []ailment{
	{name: diagnosis.VIPMissing, vip: natVIP, cause: "ip addr del 10.0.0.1/32 dev eth0"},
	{name: diagnosis.VIPMissing, vip: natVIP6, cause: "ip addr del fd00::1/128 dev eth0"},
	{name: diagnosis.VIPTentative, vip: natVIP6, cause: `ip addr del fd00::1/128 dev eth0
		ip -n router addr add fd00::1/128 dev eth0 nodad; ip addr add fd00::1/128 dev eth0
		until ip addr show dadfailed | grep -q fd00::1; do :; done; ip -n router addr del fd00::1/128 dev eth0`},
	{name: diagnosis.VIPUnanswered, hint: true, vip: natVIP6, cause: "ip addr del fd00::1/128 dev eth0; ip addr add fd00::1/128 dev lo; " + forgetDirector},
	{name: diagnosis.VIPUnanswered, hint: true, vip: natVIP, cause: "sysctl -w net.ipv4.conf.eth0.arp_ignore=8; " + forgetDirector},
	{name: diagnosis.ReversePath, named: true, hint: true, vip: drVIP, cleanup: "ip route del 10.9.0.0/24",
		cause: "sysctl -w net.ipv4.conf.eth0.rp_filter=1; ip route add 10.9.0.0/24 via 192.168.0.253"},
	{name: diagnosis.MarkNotLocal, hint: true, vip: markedVIP, cause: "ip route del local 10.7.0.1 dev lo"},
	{name: diagnosis.FirewallDrops, vip: natVIP, cause: "iptables -A INPUT -d 10.0.0.1 -j DROP", cleanup: "iptables -F"},
	{name: diagnosis.FirewallDrops, vip: natVIP, cause: "iptables -A INPUT -d 10.0.0.1 -p tcp ! --syn -m state --state NEW -j DROP", cleanup: "iptables -F"},
	{name: diagnosis.FirewallDrops, vip: natVIP6, cause: "ip6tables -P FORWARD DROP"},
	{name: diagnosis.FirewallDrops, vip: natVIP, cause: "iptables -A FORWARD -m state --state INVALID -j DROP", cleanup: "iptables -F"},
	{name: diagnosis.FirewallDrops, vip: tunnelVIP, cause: "iptables -A OUTPUT -p 4 -j DROP", cleanup: "iptables -F"},
	{name: diagnosis.FirewallDrops, hint: true, vip: natVIP, cause: "iptables -A INPUT -i eth0 -d 10.0.0.1 -j DROP", cleanup: "iptables -F"},
	{name: diagnosis.FirewallDrops, named: true, vip: natVIP, cause: "iptables -A INPUT -s 10.9.0.0/24 -d 10.0.0.1 -j DROP", cleanup: "iptables -F"},
	{name: diagnosis.FirewallDNAT, hint: true, vip: natVIP, cause: "iptables -t nat -A PREROUTING -d 10.0.0.1 -p tcp -j REDIRECT --to-ports 81"},
	{name: diagnosis.DefenseDrops, vip: natVIP, cause: "sysctl -w net.ipv4.vs.am_droprate=1 net.ipv4.vs.drop_packet=3"},
	{name: diagnosis.NoRouteToServer, vip: natVIP, cause: "ip route add blackhole 192.168.0.0/30"},
	{name: diagnosis.NoRouteToServer, vip: natVIP6, cause: "ip route add unreachable fd01::/126"},
	{name: diagnosis.ServerNotOnLink, vip: drVIP, cause: "ip route add 192.168.0.2 via 10.0.0.253"},
	{name: diagnosis.NeighbourWrong, vip: drVIP, cause: "ip neigh replace 192.168.0.2 dev eth1 lladdr 02:00:00:00:00:01"},
	{name: diagnosis.ServerIgnoresVIP, vip: drVIP, host: "web2", cause: "ip addr del 10.0.0.3/32 dev lo"},
	{name: diagnosis.ServerIgnoresVIP, vip: drVIP6, host: "web2", cause: "ip addr del fd00::3/128 dev lo"},
	{name: diagnosis.ServerIgnoresVIP, vip: tunnelVIP, host: "web2", cause: "sysctl -w net.ipv4.conf.all.rp_filter=1"},
	{name: diagnosis.ServerIgnoresVIP, vip: tunnelVIP6, host: "web2", cause: "ip link set ip6tnl0 down"},
	{name: diagnosis.ServerGateway, byRates: true, vip: natVIP, cause: wrongGateway},
	{name: diagnosis.SNATUntracked, byRates: true, vip: natVIP, cause: wrongGateway + "; iptables -t nat -A POSTROUTING -d 192.168.0.1 -j MASQUERADE"},
	{name: diagnosis.MarkLoops, hint: true, vip: markedVIP, cause: "ip route add local default dev lo table 1007"},
	{name: diagnosis.AcceptLocal, hint: true, vip: drVIP, host: "web2", cause: "ip route replace default via 192.168.0.254"},
	{name: diagnosis.ForwardingOff, vip: natVIP, cause: "sysctl -w net.ipv4.ip_forward=0"},
	{name: diagnosis.ForwardingOff, vip: natVIP, cause: "sysctl -w net.ipv4.conf.eth1.forwarding=0"},
	{name: diagnosis.ForwardingOff, vip: natVIP6, cause: "sysctl -w net.ipv6.conf.all.forwarding=0"},
	{name: diagnosis.NoRouteToClient, hint: true, vip: natVIP, cause: "ip route add blackhole 10.9.0.0/24"},
	{name: diagnosis.NoRouteToClient, named: true, vip: natVIP6, cause: "ip route add prohibit fd09::/64"},
	{name: diagnosis.InterfaceDown, vip: drVIP, cause: "ip link set eth1 down"},
}

func TestKernelDoctor(t *testing.T) {
	c := newClinic(t)
	d := c.runOn("director", c.site)
	for _, server := range []string{"192.168.0.1", "fd01::1", "192.168.0.2", "fd01::2"} {
		script, _ := c.doctor("--server", server)
		c.on(clinicHosts[server], string(script))
	}
	c.expectHealthy()
	d.end() // the table stays
	for _, a := range ailments {
		c.treat(a)
	}
	c.on("web2", "sysctl -w net.ipv4.conf.all.arp_ignore=0")
	c.cure(ailment{name: diagnosis.ServerAnswersARP, hint: true}) // no client is on that network
	c.expectHealthy(c.site)

	// The kernel starts no sync daemon while a tunnel mixes address families.
	c.treat(ailment{name: diagnosis.BackupOnly, vip: natVIP, cleanup: "ipvsadm --stop-daemon backup",
		cause: "ipvsadm -D -t 10.0.0.7:80; ipvsadm -D -t [fd00::7]:80; ipvsadm --start-daemon backup --mcast-interface eth1; sysctl -w net.ipv4.vs.backup_only=1"})
}

// expectFinding checks whether luavs doctor has a finding.
func (c *clinic) expectFinding(name diagnosis.Name, want bool, args ...string) {
	c.t.Helper()
	findings := c.examine(append(args, c.site)...)
	if slices.ContainsFunc(findings, func(f diagnosis.Finding) bool { return f.Name == name }) != want {
		c.t.Fatalf("want %s: %v, got %+v", name, want, findings)
	}
}

// TestKernelDoctorAdvice follows the advice for a director that is also a client or a real server.
func TestKernelDoctorAdvice(t *testing.T) {
	c := newClinic(t)
	c.site = c.policy("site.lua", fmt.Sprintf("virtual_server %q { %s }", drVIP, clinicServices[drVIP]))
	c.on("director", "ipvsadm -A -t "+drVIP+" -s rr; ipvsadm -a -t "+drVIP+" -r 192.168.0.2 -g")
	script, _ := c.doctor("--server", "192.168.0.2", c.site)
	c.on("web2", string(script))
	c.expectServed(drVIP, "in the healthy network")
	c.expectFinding(diagnosis.DirectorsLoop, false)

	c.expectConnections("director", drVIP, false)
	c.expectFinding(diagnosis.ClientOnDirector, true, "--client", "192.168.0.254")
	c.on("director", "sysctl -w net.ipv4.conf.eth1.accept_local=1 net.ipv4.conf.eth1.rp_filter=2")
	bound := &net.Dialer{Timeout: soon, LocalAddr: &net.TCPAddr{IP: net.ParseIP("192.168.0.254")}}
	conn, err := c.dialWith("director", bound)(t.Context(), "tcp", drVIP)
	if err != nil {
		t.Fatalf("a client that is bound to another address: %v", err)
	}
	conn.Close()

	c.start("director")
	c.on("director", "ipvsadm -a -t "+drVIP+" -r 192.168.0.254 -g")
	c.on("web2", "ipvsadm -A -t "+drVIP+" -s rr; ipvsadm -a -t "+drVIP+" -r 192.168.0.254 -g")
	eventually(t, 2*soon, "a client's packets loop", func() bool {
		_, err := c.askAt(drVIP)
		return err != nil
	})
	c.expectFinding(diagnosis.DirectorsLoop, true)
	c.on("director", "sysctl -w net.ipv4.vs.backup_only=1")
	c.on("web2", "sysctl -w net.ipv4.vs.backup_only=1; ipvsadm --start-daemon backup --mcast-interface eth1")
	t.Cleanup(func() { c.on("web2", "ipvsadm --stop-daemon backup") })
	for _, server := range []string{"director", "web2"} {
		eventually(t, 2*soon, server+" serves a client", func() bool {
			name, err := c.askAt(drVIP)
			if err != nil {
				t.Fatalf("with backup_only: %v", err)
			}
			return name == server
		})
	}
	c.expectFinding(diagnosis.DirectorsLoop, false)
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
	loader := c.sh("cat /proc/sys/kernel/modprobe")
	t.Cleanup(func() { c.sh("ip netns del director; sysctl -w kernel.modprobe=%s", loader) })

	c.sh("modprobe -r ip_vs_nq; echo >/proc/sys/kernel/modprobe")
	d := c.run(c.site, "--resync", "1s")
	c.treat(ailment{name: diagnosis.ModuleMissing, vip: vipAddr, cleanup: "sysctl -w kernel.modprobe=" + loader})
	d.end()

	c.on("director", "iptables -A INPUT -m state --state NEW; sysctl -w net.ipv4.vs.conntrack=1")
	t.Cleanup(func() { c.on("director", "iptables -F; sysctl -w net.ipv4.vs.conntrack=0") })
	c.askMany(3)
	c.treat(ailment{name: diagnosis.ConntrackFull, vip: vipAddr, cause: "sysctl -w net.netfilter.nf_conntrack_max=1"})
}
