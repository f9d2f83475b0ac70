package monitor

import (
	"net/netip"
	"testing"
	"time"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/engine/config"
	"luavs/engine/health/evidence"
	"luavs/engine/model"
	"luavs/ipvs"
)

const droppedReason = "replies from own addresses are dropped"

// fakeMachine is a director with a list of addresses. Like Linux, it drops packets that come from one of them.
type fakeMachine []string

func (m fakeMachine) Addrs() map[netip.Addr]bool {
	addrs := map[netip.Addr]bool{}
	for _, addr := range m {
		addrs[netip.MustParseAddr(addr)] = true
	}
	return addrs
}

func (m fakeMachine) Unheard(from netip.Addr) string {
	if m.Addrs()[from] {
		return droppedReason
	}
	return ""
}

// monitorOf returns a monitor that belongs to no set.
func monitorOf(ip string, forward ipvs.ForwardMethod, check model.Check) *Monitor {
	server := newServer(ip)
	server.declared.Destination.Forward = forward
	return &Monitor{check: &check, servers: []Server{server}}
}

func TestWhichChecksAreLocal(t *testing.T) {
	const remote = "192.168.0.1"
	director := fakeMachine{"10.0.0.1", "fe80::7"}
	plain := model.Check{Probe: check.Func(nil)}
	checkOf := func(ip string) model.Check {
		return model.Check{Probe: checks.TCP{Route: connect.Route{Addr: netip.MustParseAddr(ip)}}}
	}
	throughIPVS := checkOf("10.0.0.1")
	throughIPVS.ViaService = true

	tests := []struct {
		name    string
		server  string
		forward ipvs.ForwardMethod
		check   model.Check
		want    bool
	}{
		{"a remote server", remote, ipvs.Direct, plain, false},
		{"a loopback address", "127.0.0.1", ipvs.Direct, plain, true},
		{"an address of the director", "10.0.0.1", ipvs.Direct, plain, true},
		{"an IPv6 address of the director", "fe80::7%eth0", ipvs.Direct, plain, true},
		{"local forwarding", remote, ipvs.Local, plain, true},
		{"a remote server that is checked on the loopback", remote, ipvs.Direct, checkOf("127.0.0.1"), true},
		{"a loopback server that is checked elsewhere", "127.0.0.1", ipvs.Direct, checkOf("192.168.0.9"), false},
		{"local forwarding with a check elsewhere", remote, ipvs.Local, checkOf("192.168.0.9"), false},
		{"a remote server that is checked through IPVS", remote, ipvs.Direct, throughIPVS, false},
		{"a file", remote, ipvs.Direct, model.Check{Probe: &checks.File{Path: "/run/x"}}, true},
		{"a passive check", remote, ipvs.Direct, model.Check{Probe: checks.TTL{Limit: time.Second}}, true},
	}
	for _, tt := range tests {
		m := monitorOf(tt.server, tt.forward, tt.check)
		if got := m.isLocal(director.Addrs()); got != tt.want {
			t.Errorf("%s: isLocal = %v, want %v", tt.name, got, tt.want)
		}
	}
}

// loadServerAt returns a set that watches for isolation, and its monitor of a server with the address ip.
func loadServerAt(ip string) (*Set, *Monitor) {
	server := newServer(ip, tcpCheck())
	loop := newLoop()
	loop.load(config.Config{Isolation: model.Isolation{Hosts: 2, Services: 1, Hold: time.Minute}}, server)
	return loop.set, server.monitors[0]
}

func TestACheckBecomesLocalWhenTheDirectorGainsItsAddress(t *testing.T) {
	const ip = "192.168.0.1"
	set, m := loadServerAt(ip)
	set.Report(m, timedOut, noon)
	if m.outage == nil {
		t.Fatal("a timeout of a remote server began no outage, want one")
	}

	set.Machine = fakeMachine{ip}
	set.Refresh(noon)
	set.Report(m, passed, noon)

	if m.outage != nil {
		t.Errorf("a local check has the outage %+v, want none", m.outage)
	}
	if got := set.isolation.lastReply; !got.IsZero() {
		t.Errorf("after a local pass the last reply is at %v, want none", got)
	}
}

func TestACheckBecomesRemoteWhenTheDirectorLosesItsAddress(t *testing.T) {
	const ip = "192.168.0.1"
	set, m := loadServerAt(ip)
	set.Machine = fakeMachine{ip}
	set.Refresh(noon)

	set.Machine = fakeMachine{}
	set.Refresh(noon)
	set.Report(m, passed, noon)

	if got := set.isolation.lastReply; !got.Equal(noon) {
		t.Errorf("after a remote pass the last reply is at %v, want %v", got, noon)
	}
}

func TestATimeoutIsIgnoredOnlyIfTheDirectorDropsTheReply(t *testing.T) {
	withVIP := fakeMachine{"10.0.0.1"}
	withoutVIP := fakeMachine{"10.0.0.2"}
	throughIPVS := model.Check{ViaService: true}
	ignored := check.Result{Outcome: check.Unknown, Cause: check.Local, Reason: droppedReason}

	tests := []struct {
		name     string
		check    model.Check
		forward  ipvs.ForwardMethod
		director fakeMachine
		result   check.Result
		want     check.Result
	}{
		{"direct routing", throughIPVS, ipvs.Direct, withVIP, timedOut, ignored},
		{"a tunnel", throughIPVS, ipvs.Tunnel, withVIP, timedOut, ignored},
		{"NAT", throughIPVS, ipvs.NAT, withVIP, timedOut, timedOut},
		{"a check of the server's own address", model.Check{}, ipvs.Direct, withVIP, timedOut, timedOut},
		{"a director without the VIP", throughIPVS, ipvs.Direct, withoutVIP, timedOut, timedOut},
		{"a refused connection", throughIPVS, ipvs.Direct, withVIP, refused, refused},
	}
	for _, tt := range tests {
		set := &Set{Env: Env{Machine: tt.director}}
		m := monitorOf("192.168.0.1", tt.forward, tt.check)
		if got := set.weigh(evidence.Correct, m, tt.result, noon).Result; got != tt.want {
			t.Errorf("%s: got %+v, want %+v", tt.name, got, tt.want)
		}
	}
}

func TestTheReplyForAFirewallMarkComesFromTheAddressOfTheCheck(t *testing.T) {
	const vip = "10.0.0.7"
	probe := checks.TCP{Route: connect.Route{Addr: netip.MustParseAddr(vip)}}
	m := monitorOf("192.168.0.1", ipvs.Direct, model.Check{Probe: probe, ViaService: true})
	m.servers[0].Service().Spec.ServiceKey = ipvs.MarkKey(5, ipvs.INET)
	set := &Set{Env: Env{Machine: fakeMachine{vip}}}

	got := set.weigh(evidence.Correct, m, timedOut, noon).Result

	want := check.Result{Outcome: check.Unknown, Cause: check.Local, Reason: droppedReason}
	if got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

// The start of its outage limits how long isolation can excuse a passive check whose report is overdue.
func TestAPassiveCheckKeepsItsOutageWhenTheDirectorsAddressesChange(t *testing.T) {
	server := newServer("192.168.0.1", sharedCheck(checks.TTL{Limit: time.Second}))
	loop := newLoop()
	loop.load(config.Config{Isolation: model.Isolation{Hosts: 2, Services: 1, Hold: time.Minute}}, server)
	m := server.monitors[0]
	loop.set.failOverdueReport(m, noon)
	if m.outage == nil {
		t.Fatal("an overdue report began no outage, want one")
	}

	loop.set.Machine = fakeMachine{"10.0.0.1"}
	loop.set.refreshLocalAddrs()

	if m.outage == nil || !m.outage.since.Equal(noon) {
		t.Errorf("got the outage %+v, want the one since %v", m.outage, noon)
	}
}
