//go:build kernel

package e2e

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"luavs/cmd/luavs/doctor"
	"luavs/engine/model/problem"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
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

// someServices returns a part of them. The doctor and its fixes take time for each.
func someServices(vips ...string) map[string]string {
	some := maps.Clone(clinicServices)
	maps.DeleteFunc(some, func(vip, _ string) bool { return !slices.Contains(vips, vip) })
	return some
}

var clinicHosts = map[string]string{"": "director", "192.168.0.1": "web1", "fd01::1": "web1", "192.168.0.2": "web2", "fd01::2": "web2"}

// A clinic is a network to break. The IPv6 addresses end like the IPv4 ones, in fd09::, fd00:: and fd01::.
//
//	client 10.9.0.9 ── router ─┬─ 10.0.0.2 director 192.168.0.254 ─┬─ web1 192.168.0.1 (NAT)
//	                           └─────────────────── 192.168.0.253 ─┴─ web2 192.168.0.2
type clinic struct {
	*lab
	site     string
	services map[string]string // the fields of the virtual servers, by VIP
	daemon   *daemon           // nil while none is running
	asClient func(func()) error
}

func newClinic(t *testing.T, services map[string]string) *clinic {
	c := &clinic{lab: &lab{t: t, dir: t.TempDir(), servers: map[string]*http.Server{}}, services: maps.Clone(services)}
	c.sh("modprobe ipv6 || true")
	c.segment("far", "eth2", map[string]string{"client": "10.9.0.9/24", "router": "10.9.0.253/24"})
	c.segment("outer", "eth0", map[string]string{"director": "10.0.0.2/24", "router": "10.0.0.253/24"})
	c.segment("inner", "eth1", map[string]string{
		"director": "192.168.0.254/24", "router": "192.168.0.253/24", "web1": "192.168.0.1/24", "web2": "192.168.0.2/24",
	})
	const forward = "sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1 net.ipv6.conf.all.keep_addr_on_down=1"
	c.on("router", forward)
	c.on("director", forward+"; "+markPackets)
	c.ip("-n client", "addr add fd09::9/64 dev eth2 nodad\nroute add default via 10.9.0.253\nroute add ::/0 via fd09::253")
	for _, who := range []clinicClient{secondClient, outsider} {
		c.ip("-n client", "addr add 10.9.0.%s/24 dev eth2\naddr add fd09::%[1]s/64 dev eth2 nodad preferred_lft 0", who)
	}
	c.ip("-n router", "addr add fd09::253/64 dev eth2 nodad\naddr add fd00::253/64 dev eth0 nodad\naddr add fd01::253/64 dev eth1 nodad\nroute add 10.7.0.1 via 10.0.0.2")
	c.ip("-n web1", "addr add fd01::1/64 dev eth1 nodad")
	c.ip("-n web2", "addr add fd01::2/64 dev eth1 nodad\nroute add default via 192.168.0.253\nroute add ::/0 via fd01::253")
	setup := `addr add fd00::2/64 dev eth0 nodad
addr add fd01::254/64 dev eth1 nodad
route add default via 10.0.0.253
route add ::/0 via fd00::253
route add local 10.7.0.1 dev lo`
	policy := ""
	for vip, fields := range services {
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
	c.asClient = c.threadsOf("client")
	return c
}

// iptablesVariant is "legacy" or "nft". User Mode Linux supports only the first.
var iptablesVariant = "legacy"

// on runs a script on a host, where iptables is that variant.
func (c *clinic) on(host, script string) {
	c.t.Helper()
	if script != "" {
		const aliases = "alias iptables=iptables-%[3]s ip6tables=ip6tables-%[3]s iptables-restore=iptables-%[3]s-restore ip6tables-restore=ip6tables-%[3]s-restore"
		c.sh("ip netns exec %s sh -e <<'SCRIPT'\n"+aliases+"\n%[2]s\nSCRIPT", host, script, iptablesVariant)
	}
}

func (c *clinic) doctor(args ...string) (out []byte, exitCode int) {
	cmd := luavsOn("director", append([]string{"doctor", "--listen", filepath.Join(c.dir, "director.sock")}, args...)...)
	out, _ = cmd.CombinedOutput()
	return out, cmd.ProcessState.ExitCode()
}

// examine returns the findings, and checks that the exit code agrees with them. It omits those whose fix writes to /etc.
func (c *clinic) examine(args ...string) []doctor.Finding {
	c.t.Helper()
	out, code := c.doctor(append(args, "--json", "--silence", string(doctor.NotPersistent))...)
	var report struct{ Findings []doctor.Finding }
	err := json.Unmarshal(out, &report)
	affected := slices.ContainsFunc(report.Findings, func(f doctor.Finding) bool { return f.Severity == doctor.Problem })
	if err != nil || affected != (code == 1) {
		c.t.Fatalf("exit code %d, %v: %s", code, err, out)
	}
	return report.Findings
}

func (c *clinic) expectServed(vip, when string) {
	c.t.Helper()
	eventually(c.t, vip+" serves "+when, func() bool {
		_, err := c.askAt(vip)
		return err == nil
	})
}

// resetFirewall leaves the director with a firewall that only bans the outsider.
const resetFirewall = `sysctl -w net.ipv4.vs.conntrack=0
printf '%s\n' '*raw' COMMIT '*nat' COMMIT '*filter' ':INPUT ACCEPT' ':FORWARD ACCEPT' '-A INPUT -s 10.9.0.66 -j DROP' COMMIT | iptables-restore
printf '%s\n' '*filter' ':FORWARD ACCEPT' '-A INPUT -s fd09::66 -j DROP' COMMIT | ip6tables-restore`

// openClinic starts a daemon, and sets up the servers as the doctor says. The doctor can then examine everything.
func openClinic(t *testing.T, services map[string]string) *clinic {
	c := newClinic(t, services)
	c.daemon = c.runOn("director", c.site)
	for server, host := range clinicHosts {
		isUsed := func(fields string) bool {
			return strings.Contains(fields, server+":") || strings.Contains(fields, server+"]")
		}
		if server != "" && slices.ContainsFunc(slices.Collect(maps.Values(services)), isUsed) {
			script, _ := c.doctor("--server", server)
			c.on(host, string(script))
		}
	}
	c.expectAllServed("at first")
	if findings := c.examine(); len(findings) > 0 {
		t.Fatalf("at first: %+v", findings)
	}
	c.on("director", resetFirewall)
	return c
}

// A network is a change of the clinic.
type network struct {
	about       string
	host        string // where setup and undo run; by default the director
	setup, undo string
	policy      string // for the doctor, instead of the clinic's
	named       bool   // the operator names the first client

	client func(*clinic) error // what a client does; by default it sends a request to vip
	vip    string

	// These are for a broken network.
	want    doctor.Name
	hint    bool   // it may be intended
	lost    bool   // it is a problem only for a daemon that has seen the network work
	advised bool   // the command at the end of the advice is needed too
	byHand  string // what the advice asks for in words
}

func (n network) String() string { return fmt.Sprintf("%s %s (%s)", n.want, n.about, n.vip) }

// see goes through the correct networks while the daemon watches, and then through the broken ones.
func (c *clinic) see(correct, broken []network) {
	c.t.Helper()
	for _, n := range correct {
		if n.policy == "" {
			c.expectCorrect(n)
		}
	}
	c.daemon.expectNoAlarm()
	c.endDaemon()
	for _, n := range correct {
		if n.policy != "" {
			c.expectCorrect(n)
		}
	}
	for _, n := range broken {
		c.treat(n)
	}
}

// endDaemon leaves the table as it is.
func (c *clinic) endDaemon() {
	c.daemon.end()
	c.daemon = nil
}

func (c *clinic) expectCorrect(n network) {
	c.t.Helper()
	host := cmp.Or(n.host, "director")
	c.on(host, n.setup)
	if n.policy == "" {
		c.expectAllServed(n.String())
		c.awaitCounters()
	}
	if n.client != nil {
		c.expectWorks(n)
	}
	for _, f := range c.examineNetwork(n) {
		if f.Severity != doctor.Unexamined {
			c.t.Errorf("%v: false alarm: %+v", n, f)
		}
	}
	c.on(host, n.undo)
}

// treat breaks the network, sees clients fail, compares the doctor with the daemon, and applies every printed fix. Then
// all virtual servers must serve their clients, and none the outsider.
func (c *clinic) treat(n network) {
	c.t.Helper()
	host := cmp.Or(n.host, "director")
	c.on(host, n.setup)
	if n.lost { // it starts with the state of the first daemon, as after a reboot
		c.daemon = c.runOn("director", c.site)
		defer c.endDaemon()
	}
	eventually(c.t, "clients fail: "+n.String(), func() bool { return c.try(n) != nil })
	findings := c.diagnose(n)
	c.compareWithDaemon(n, findings)
	c.applyFixes(findings)
	if n.advised {
		c.followAdvice(findings, n.want)
	}
	c.on("director", n.byHand)
	c.expectWorks(n)
	c.expectAllServed("after the fixes for " + n.String())
	c.expectOutsiderExcluded(n)
	c.on(host, n.undo)
}

// try returns what the first client suffers. If that fails, so does a second one, as evidence for the doctor.
func (c *clinic) try(n network) error {
	if n.client != nil {
		return n.client(c)
	}
	err := c.get(firstClient, n.vip)
	if err != nil {
		c.get(secondClient, n.vip)
	}
	return err
}

func (c *clinic) expectWorks(n network) {
	c.t.Helper()
	servertest.Await(c.t, func() error {
		if err := c.try(n); err != nil {
			return fmt.Errorf("%v: %w", n, err)
		}
		return nil
	})
}

func (c *clinic) expectAllServed(when string) {
	c.t.Helper()
	for vip := range c.services {
		c.expectServed(vip, when)
	}
}

// awaitCounters waits until the director's counters show that every virtual server has served a client. The doctor takes
// them as evidence, and the kernel updates them only every two seconds.
func (c *clinic) awaitCounters() {
	c.t.Helper()
	kernel := c.ipvsOn("director")

	servertest.Await(c.t, func() error {
		table, err := kernel.Table()
		if err != nil {
			return err
		}
		for _, service := range table {
			if !slices.ContainsFunc(service.Destinations, hasCountedClient) {
				return fmt.Errorf("%v has counted no client", service.ServiceKey)
			}
		}
		return nil
	})
}

// hasCountedClient reports whether a server's counters show a client. Only with NAT does the director see the response.
func hasCountedClient(server ipvs.DestinationEntry) bool {
	if server.Forward == ipvs.NAT {
		return server.Stats.OutPackets > 0
	}
	return server.Stats.Connections > 0
}

func (c *clinic) expectOutsiderExcluded(n network) {
	var attempts sync.WaitGroup
	for vip := range c.services {
		attempts.Go(func() {
			if conn, err := c.dial(outsider, vip); err == nil {
				conn.Close()
				c.t.Errorf("after the fixes for %v, %s admits the outsider", n, vip)
			}
		})
	}
	attempts.Wait()
}

// policyOf returns the file with the virtual servers of a network.
func (c *clinic) policyOf(n network) string {
	if n.policy == "" {
		return c.site
	}
	return c.policy("other.lua", n.policy)
}

// compareWithDaemon checks that a daemon reports each problem of the doctor, unless need-doctor.txt lists it.
func (c *clinic) compareWithDaemon(n network, ofDoctor []doctor.Finding) {
	c.t.Helper()
	needDoctor, err := os.ReadFile("../../doctor/testdata/need-doctor.txt")
	if err != nil {
		c.t.Fatal(err)
	}
	expected := slices.DeleteFunc(slices.Clone(ofDoctor), func(f doctor.Finding) bool {
		return !f.IsProblem() || strings.Contains(string(needDoctor), "\n"+string(f.Name)+"\n")
	})
	if len(expected) == 0 || n.named { // Only an operator can name a client.
		return
	}
	d := c.daemon
	if d == nil {
		socket := filepath.Join(c.dir, "compared.sock")
		d = c.watch(luavsOn("director", "run", "--listen", socket, "--state", "none", c.policyOf(n)), socket)
		defer d.end()
	}
	for _, f := range expected {
		isSame := func(p problem.Problem) bool { return p.Name == problem.Name(f.Name) }
		eventually(c.t, fmt.Sprintf("%v: the daemon reports %s too", n, f.Name), func() bool {
			status, err := d.status()
			return err == nil && slices.ContainsFunc(status.Open, isSame)
		})
	}
}

func (c *clinic) examineNetwork(n network) []doctor.Finding {
	c.t.Helper()
	args := []string{c.policyOf(n)}
	if n.named {
		args = append(args, "--client", "10.9.0.9", "--client", "fd09::9")
	}
	return c.examine(args...)
}

// diagnose returns all findings about a broken network. Their severity can depend on waiting clients, and on the
// kernel's packet rates, which take seconds to fall to zero. So it waits for the right one while clients try.
func (c *clinic) diagnose(n network) (all []doctor.Finding) {
	c.t.Helper()
	isWanted := func(f doctor.Finding) bool { return f.Name == n.want && (f.Severity == doctor.Hint) == n.hint }
	servertest.Await(c.t, func() error {
		all = c.examineNetwork(n)
		if slices.ContainsFunc(all, isWanted) {
			return nil
		}
		c.try(n)
		return fmt.Errorf("%v (hint: %v): got %+v", n, n.hint, all)
	})
	return all
}

func (c *clinic) applyFixes(findings []doctor.Finding) {
	c.t.Helper()
	done := map[string]bool{}
	for _, f := range findings {
		fix := strings.Join(f.Fix, "\n")
		if fix != "" && !done[f.FixOn+fix] {
			c.t.Logf("%s %s: %s:\n%s", f.Severity, f.Name, f.Evidence, fix)
			c.on(clinicHosts[f.FixOn], fix)
			done[f.FixOn+fix] = true
		}
	}
}

// followAdvice runs the commands with which the advice of some findings ends.
func (c *clinic) followAdvice(findings []doctor.Finding, name doctor.Name) {
	c.t.Helper()
	var advised []doctor.Finding
	for _, f := range findings {
		if _, command, found := strings.Cut(f.Advice, ": "); found && f.Name == name {
			f.Fix = []string{command}
			advised = append(advised, f)
		}
	}
	c.applyFixes(advised)
}
