package doctor

import (
	"fmt"
	"net/netip"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/cmd/luavs/doctor/packet"
	"luavs/ipvs"
)

// A scene is a working NAT director with one server.
type scene struct {
	*Facts
	site        Site
	service     *Service
	vip, server netip.Addr
	front, back link
}

func newScene() *scene {
	s := &scene{
		vip: netip.MustParseAddr("10.0.0.1"), server: netip.MustParseAddr("192.168.0.1"),
		front: link{index: 2, name: "eth0", mtu: 1500, up: true, carrier: true, ethernet: true},
		back:  link{index: 3, name: "eth1.7", mtu: 1500, up: true, carrier: true, ethernet: true},
	}
	key := ipvs.AddrKey(ipvs.TCP, netip.AddrPortFrom(s.vip, 80))
	d := ipvs.Destination{Addr: netip.AddrPortFrom(s.server, 80), Weight: 1}
	s.site.Services = []Service{{Name: "web", Service: ipvs.Service{ServiceKey: key, Scheduler: "sh"}, Servers: []ipvs.Destination{d}}}
	s.service = &s.site.Services[0]
	s.Facts = &Facts{
		sysctls:   map[sysctl]int{ipv4Forward: 1},
		addresses: map[netip.Addr]address{},
		routes: map[lookup]route{
			{to: s.server}: {kind: unicast, link: s.back, source: netip.MustParseAddr("192.168.0.254")},
			{to: s.vip}:    {kind: unicast, link: s.front},
		},
		owners: map[neighbour][]packet.MAC{{s.back.index, s.server}: {{1}}},
		inspection: &inspection{
			table: map[ipvs.ServiceKey]ipvs.Entry{key: {Destinations: []ipvs.DestinationEntry{{Destination: d}}}},
		},
	}
	s.assign(address{Prefix: netip.PrefixFrom(s.vip, 24), link: s.front})
	return s
}

var ownAddress = netip.MustParsePrefix("10.0.0.2/24")

func (s *scene) loseVIP() {
	delete(s.addresses, s.vip)
	s.assign(address{Prefix: ownAddress, link: s.front})
}

func (s *scene) addOwner()       { s.owners[neighbour{s.front.index, s.vip}] = []packet.MAC{{2}} }
func (s *scene) blockResponses() { s.sysctls[s.back.ipv4("forwarding")] = 0 }

func (s *scene) addServer(weight int) {
	s.service.Servers = append(s.service.Servers, ipvs.Destination{Addr: netip.MustParseAddrPort("192.168.0.2:80"), Weight: weight})
}

func (s *scene) useDR() { s.service.Servers[0].Forward = ipvs.Direct }

func (s *scene) useUDP() {
	s.service.Protocol = ipvs.UDP
	s.table = nil
}

// serveLocally makes the director a real server.
func (s *scene) serveLocally(weight int) {
	own := s.routeTo(s.server).source
	s.routes[lookup{to: own}] = route{kind: local}
	d := ipvs.Destination{Addr: netip.AddrPortFrom(own, 80), Weight: weight, Forward: s.service.Servers[0].Forward}
	s.service.Servers = append(s.service.Servers, d)
}

// shareServers makes the director one of two direct routing servers.
func (s *scene) shareServers() {
	s.useDR()
	s.serveLocally(1)
}

func (s *scene) useVRRP(master bool) {
	s.site.Floating, s.site.Elected = map[netip.Addr]bool{s.vip: master}, map[netip.Addr]bool{s.vip: true}
}

func (s *scene) useBackupOnly() {
	s.sysctls[vsBackupOnly], s.syncDaemons = 1, []ipvs.Daemon{{Role: ipvs.Backup}}
}

// serveAsBackup leaves the VIP on a dummy interface, and lets the other server answer for it.
func (s *scene) serveAsBackup() {
	s.shareServers()
	s.addresses[s.vip] = address{link: link{dummy: true}}
	s.owners[neighbour{s.back.index, s.vip}] = s.owners[neighbour{s.back.index, s.server}]
}

func (s *scene) loseForwardedProbes() {
	t := s.trialOf(s.pathsOf(*s.service)[0])
	s.replies = map[packet.SYN]packet.Reply{t.forwarded: {}, t.control: {Accepted: true}}
}

func (s *scene) useMark() {
	s.service.ServiceKey = ipvs.MarkKey(7, ipvs.INET)
	s.table, s.unmarked = nil, map[ipvs.ServiceKey]bool{s.service.ServiceKey: true}
}

// The kernel test in package e2e covers the findings that a command fixes.
func TestExamine(t *testing.T) {
	for _, c := range []struct {
		name, want string
		change     func(*scene)
	}{
		{"healthy", "", func(*scene) {}},
		{"backup of keepalived", "", func(s *scene) { s.loseVIP(); s.addOwner() }},
		{"the same, without probes", "hint vip-missing", (*scene).loseVIP},
		{"VRRP backup", "", func(s *scene) { s.loseVIP(); s.site.Floating = map[netip.Addr]bool{s.vip: false} }},
		{"broken master", "problem forwarding-off", (*scene).blockResponses},
		{"broken backup", "hint forwarding-off", func(s *scene) { s.loseVIP(); s.addOwner(); s.blockResponses() }},
		{"direct routing needs no forwarding", "", func(s *scene) { s.service.Servers[0].Forward = ipvs.Direct; s.blockResponses() }},
		{"VIP on a dummy that is down", "", func(s *scene) { s.subnets = nil; s.addresses[s.vip] = address{link: link{dummy: true}} }},
		{"no carrier", "problem interface-down", func(s *scene) { s.subnets[0].link.carrier = false }},
		{"two masters", "problem vip-conflict", (*scene).addOwner},
		{"backup_only without a sync daemon", "", func(s *scene) { s.sysctls[vsBackupOnly] = 1 }},
		{"weights that fit", "", func(s *scene) { s.addServer(255) }},
		{"weights that do not", "hint sh-weights", func(s *scene) { s.addServer(256) }},
		{"unroutable spare", "hint no-route-to-server", func(s *scene) {
			s.addServer(0)
			s.routes[lookup{to: s.server.Next()}] = route{kind: noRoute}
		}},
		{"no default route", "hint no-route-to-client", func(s *scene) { s.routes[s.wayBack(s.vip, remoteClient[ipvs.INET])] = route{kind: noRoute} }},
		{"one network", "hint send-redirects", func(s *scene) {
			s.routes[lookup{to: remoteClient[ipvs.INET]}] = s.routeTo(s.server)
			s.sysctls[allLinks.ipv4("send_redirects")] = 1
		}},
		{"tunnel", "hint mtu", func(s *scene) { s.service.Servers[0].Forward = ipvs.Tunnel }},
		{"NAT to loopback", "hint server-address", func(s *scene) { s.service.Servers[0].Addr = netip.MustParseAddrPort("127.0.0.1:80") }},
		{"no rule", "hint mark-not-set", (*scene).useMark},
		{"a lost rule", "problem mark-not-set", func(s *scene) { s.useMark(); worked(s) }},
		{"an unread rule may mark", "hint mark-not-set", func(s *scene) { s.useMark(); worked(s); s.partialFirewall = true }},
		{"not applied", "hint service-missing", func(s *scene) { clear(s.table) }},
		{"empty", "problem no-server", func(s *scene) { s.table[s.service.ServiceKey] = ipvs.Entry{} }},
		{"no IPVS", "problem module-missing", func(s *scene) { s.noIPVS = true }},
		{"server off", "hint neighbour-silent", func(s *scene) { s.owners[neighbour{s.back.index, s.server}] = nil }},
		{"application off", "problem server-refuses", func(s *scene) {
			s.replies = map[packet.SYN]packet.Reply{s.trialOf(s.pathsOf(*s.service)[0]).forwarded: {Refused: true}}
		}},
		{"server behind a firewall", "hint server-silent", func(s *scene) {
			s.replies = map[packet.SYN]packet.Reply{s.trialOf(s.pathsOf(*s.service)[0]).forwarded: {}}
		}},
		{"UDP flows stay on removed servers", "hint clients-stuck", func(s *scene) { s.useUDP(); s.sysctls[vsExpireNodest] = 0 }},
		{"UDP flows move", "", func(s *scene) { s.useUDP(); s.sysctls[vsExpireNodest] = 1 }},
		{"persistence outlasts a drain, as --sessions needs", "", func(s *scene) { s.service.Persistence = time.Minute; s.sysctls[vsExpireDrained] = 0 }},
		{"persistence ends with a drain", "", func(s *scene) { s.service.Persistence = time.Minute; s.sysctls[vsExpireDrained] = 1 }},
		{"director among DR servers", "hint directors-loop", func(s *scene) { s.useDR(); s.serveLocally(1) }},
		{"the same, with backup_only", "", func(s *scene) { s.useDR(); s.serveLocally(1); s.sysctls[vsBackupOnly] = 1 }},
		{"the same, as VRRP master", "", func(s *scene) { s.shareServers(); s.useVRRP(true) }},
		{"the same, as VRRP backup", "", func(s *scene) { s.serveAsBackup(); s.useVRRP(false) }},
		{"the master balances a probe", "", func(s *scene) { s.serveAsBackup(); s.useVRRP(false); s.loseForwardedProbes() }},
		{"a backup by backup_only", "", func(s *scene) { s.serveAsBackup(); s.useBackupOnly() }},
		{"a master by backup_only", "problem backup-only", func(s *scene) { s.shareServers(); s.useBackupOnly() }},
		{"director as a sorry server", "", func(s *scene) { s.useDR(); s.serveLocally(0) }},
		{"director among NAT servers", "", func(s *scene) { s.serveLocally(1) }},
		{"director as a DR client", "problem client-on-director", func(s *scene) { s.useDR(); s.site.Clients = []netip.Addr{s.vip} }},
		{"director as a NAT client", "", func(s *scene) { s.site.Clients = []netip.Addr{s.vip} }},
		{"another DR client", "", func(s *scene) { s.useDR(); s.site.Clients = []netip.Addr{s.vip.Next()} }},
		{"many connections", "hint conntrack-full", func(s *scene) { s.sysctls[conntrackCount], s.sysctls[conntrackMax] = 95, 100 }},
		{"many neighbours", "hint neighbour-table-full", func(s *scene) { s.learned, s.sysctls[ipv4Neighbours] = map[ipvs.Family]int{ipvs.INET: 99}, 100 }},
	} {
		s := newScene()
		c.change(s)
		s.compareWithDaemon(t, c.name)
		var got []string
		for _, f := range Examine(s.site, s.Facts) {
			if f.Severity != Unexamined {
				got = append(got, fmt.Sprintf("%s %s", f.Severity, f.Name))
			}
		}
		if strings.Join(got, ", ") != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestFindingsAllowForALoopBetweenDirectors(t *testing.T) {
	s := newScene()
	s.shareServers()
	s.useBackupOnly()
	s.loseForwardedProbes()
	found := map[Name]Finding{}
	for _, f := range Examine(s.site, s.Facts) {
		found[f.Name] = f
	}
	if fix := strings.Join(found[BackupOnly].Fix, "; "); fix != "ipvsadm --stop-daemon backup" {
		t.Errorf("the fix for backup-only is %q", fix)
	}
	if effect := found[ServerIgnoresVIP].Effect; !strings.Contains(effect, string(DirectorsLoop)) {
		t.Errorf("server-ignores-vip does not mention the loop: %q", effect)
	}
}

func TestNoFixStartsALoopInAnotherVirtualServer(t *testing.T) {
	s := newScene()
	other := *s.service
	other.Name, other.Servers = "other", slices.Clone(other.Servers)
	s.shareServers()
	s.useBackupOnly()
	s.site.Services = append(s.site.Services, other)

	got := Examine(s.site, s.Facts)

	endsProtection := func(f Finding) bool { return slices.Contains(f.Fix, vsBackupOnly.set(0)) }
	if len(got) == 0 || slices.ContainsFunc(got, endsProtection) {
		t.Errorf("got %+v, want findings that leave backup_only set", got)
	}
}

func TestServersThatCannotBeProbedAreReported(t *testing.T) {
	s := newScene()
	s.service.Protocol, s.table, s.replies = ipvs.UDP, nil, map[packet.SYN]packet.Reply{}
	if got := Examine(s.site, s.Facts); len(got) != 1 || got[0].Severity != Unexamined {
		t.Errorf("got %+v", got)
	}
}

func TestHintDoesNotRepeatAProblem(t *testing.T) {
	s := newScene()
	s.addServer(0)
	s.routes[lookup{to: s.server.Next()}] = s.routeTo(s.server)
	s.blockResponses()
	got := Examine(s.site, s.Facts)
	if len(got) != 1 || got[0].Name != ForwardingOff || !got[0].IsProblem() {
		t.Errorf("got %+v, want one problem", got)
	}
}

func TestFixesQuoteInterfaceNames(t *testing.T) {
	for name, want := range map[string]string{"eth1.7": "eth1/7", "a'$(id);`id`*": "a'$(id);`id`*"} {
		fix := link{name: name}.ipv4("forwarding").set(1)
		out, err := exec.Command("sh", "-c", `sysctl() { printf %s "$2"; }; `+fix).Output()
		if err != nil || string(out) != "net.ipv4.conf."+want+".forwarding=1" {
			t.Errorf("%s: got %q, %v", fix, out, err)
		}
	}
}

func TestFixesMakeSysctlsPersistent(t *testing.T) {
	root := t.TempDir()
	run := func(script string) {
		cmd := exec.Command("sh", "-ec", strings.ReplaceAll(script, ">>/", ">>"))
		cmd.Dir = root
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", script, err, out)
		}
	}
	run(`mkdir -p etc/sysctl.d etc/modules-load.d usr/lib/sysctl.d sys/module/ip_vs; touch sys/module/ip_vs/initstate
		echo net.ipv4.ip_forward=1 >usr/lib/sysctl.d/masked.conf; ln -s /dev/null etc/sysctl.d/masked.conf
		echo '-net/ipv4/vs/conntrack = 1' >etc/sysctl.d/vs.conf`)
	s := newScene()
	s.sysctls[vsConntrack] = 1
	for _, want := range []int{2, 0} {
		boot, err := readBootSettings(root)
		s.boot = boot
		got := Examine(s.site, s.Facts)
		if err != nil || len(got) != want || slices.ContainsFunc(got, func(f Finding) bool { return len(f.Fix) != 1 }) {
			t.Fatalf("got %+v, %v; want %d findings with one command each", got, err, want)
		}
		for _, f := range got {
			run(f.Fix[0])
		}
	}
}

func TestTraditionalBootFilesCountOnlyThroughALink(t *testing.T) {
	const files = `mkdir -p etc/sysctl.d etc/modules-load.d sys/module/ip_vs; touch sys/module/ip_vs/initstate
		echo net.ipv4.ip_forward=1 >etc/sysctl.conf; echo ip_vs >etc/modules;`
	const links = `ln -s ../sysctl.conf etc/sysctl.d/99-sysctl.conf; ln -s ../modules etc/modules-load.d/modules.conf`
	for script, want := range map[string]bool{files: false, files + links: true} {
		cmd := exec.Command("sh", "-ec", script)
		cmd.Dir = t.TempDir()
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%v: %s", err, out)
		}

		boot, err := readBootSettings(cmd.Dir)

		if err != nil || boot.sets(ipv4Forward, 1) != want || boot.loadsIPVS != want {
			t.Errorf("with links: %v, got %+v, %v", want, boot, err)
		}
	}
}
