//go:build !race

package e2e

import (
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
)

const (
	soakCheckTimeout = 3 * time.Second

	// Each bulk policy checks so many healthy servers each second. In a rush, they are enough for the poller to start batches.
	rushServers  = 1000
	calmServers  = 20
	soakBulkPort = 81
)

// The ports of the virtual servers that get no clients.
const (
	firstCheckedPort = 2000
	firstSourcePort  = 3000
	firstBulkPort    = 4000
)

// soakBulkStarts has the first real server of each bulk policy.
var soakBulkStarts = []string{"10.9.16.1", "10.9.32.1", "fd09::3:1"}

// A badFarm is all that is behind the director's link: the honest servers, and the machines that relay to them.
type badFarm struct {
	t          *testing.T
	machines   []soakMachine
	isVanished bool

	nginx                                       *servertest.Server
	http, https, h2c, echo, udpEcho, dns, redis netip.AddrPort
}

func startBadFarm(t *testing.T) *badFarm {
	f := &badFarm{t: t, machines: soakMachines()}
	f.startNginx()
	f.h2c = checktest.Echo(t, nil)
	f.echo = checktest.Serve(t, func(c *net.TCPConn) { io.Copy(c, struct{ io.Reader }{c}) })
	f.udpEcho = servertest.UDP(t, func(s *net.UDPConn, from netip.AddrPort, data []byte) { s.WriteToUDPAddrPort(data, from) })
	f.dns = servertest.NSD(t, map[string]string{"example.org": "@ 60 SOA ns admin 1 60 60 60 60\n"})
	redis := servertest.New(t, servertest.Nobody)
	redis.Start("redis-server", "/usr/bin/redis-server --bind 127.0.0.1 --port PORT --dir DIR", redis.Listening)
	f.redis = redis.Addr

	for _, m := range f.machines {
		for _, server := range []netip.AddrPort{f.http, f.https, f.h2c, f.echo, f.dns, f.redis} {
			m.relayTCP(t, server)
		}
		m.relayUDP(t, f.udpEcho)
		m.relayUDP(t, f.dns)
		if m.fault == isSilent {
			m.setSilent(t, true)
		}
	}
	return f
}

// startNginx starts the web server. It serves the bulk policies without a relay, so that it responds at once.
func (f *badFarm) startNginx() {
	f.nginx = servertest.New(f.t, servertest.Root)
	f.http, f.https = f.nginx.Addr, servertest.Port(f.t)
	template := checktest.CertificateFor("example.org", time.Now(), time.Now().AddDate(1, 0, 0))
	checktest.NewAuthority(f.t).Issue(f.t, f.nginx.Dir, "site", template, true)
	f.nginx.Write("nginx.conf", fmt.Sprintf(`
		daemon off; master_process off; pid nginx.pid; error_log stderr; worker_rlimit_nofile 20000;
		events { worker_connections 10000; }
		http {
			access_log off;
			server { listen %[1]d backlog=4096; listen [::]:%[1]d backlog=4096; return 200; }
			server {
				listen ADDR; listen %[2]v ssl http2; ssl_certificate site.crt; ssl_certificate_key site.key;
				location / { return 200 '{"padding": "%[3]s", "status": "ready"}'; }
				location /list { return 200 '["10.9.1.1:%[1]d"]'; }
				location /hook { access_log DIR/hooks; return 204; }
			}
		}`, soakBulkPort, f.https, strings.Repeat("x", 3000)))
	f.nginx.Start("nginx", "/usr/sbin/nginx -p DIR -c DIR/nginx.conf -e stderr", f.nginx.Listening)
}

func (f *badFarm) setVanished(vanished bool) {
	for _, m := range f.machines {
		if m.fault == vanishes && vanished != f.isVanished {
			m.setSilent(f.t, vanished)
		}
	}
	f.isVanished = vanished
}

// machinesFor returns the machines to which a virtual server with an IP can forward.
func (f *badFarm) machinesFor(ip netip.Addr) []soakMachine {
	return slices.DeleteFunc(slices.Clone(f.machines), func(m soakMachine) bool { return m.ip.Is4() != ip.Is4() })
}

// A soakCheck is a form of health check, which each machine gets.
type soakCheck struct {
	name   string
	server netip.AddrPort
	kind   string // the name in the Lua table check
	fields string
}

// needsResponse is false for a check that any machine passes whose packets arrive.
func (c soakCheck) needsResponse() bool { return c.name != "connect" && c.name != "ping" }

func (f *badFarm) checks() []soakCheck {
	return []soakCheck{
		{"connect", f.echo, "tcp", ``},
		{"ping", f.echo, "icmp", `size = 1000`},
		{"expect", f.echo, "tcp", `send = ("x"):rep(20000) .. "end", expect = "end"`},
		{"steps", f.echo, "tcp", `steps = { { send = "first", expect = "first" }, { send = "second", expect = "second" } }`},
		{"udp", f.udpEcho, "udp", `send = ("x"):rep(900) .. "end", expect = "end"`},
		{"http", f.http, "http", `body = "ready"`},
		{"json", f.http, "http", `json = { status = "ready" }`},
		{"reuse", f.http, "http", `reuse = true`},
		{"h2c", f.h2c, "http", `version = "2", body = "HTTP/2"`},
		{"tls", f.https, "tls", `verify = false`},
		{"https", f.https, "https", `verify = false, body = "ready"`},
		{"httpsreuse", f.https, "https", `verify = false, reuse = true`},
		{"h2", f.https, "https", `verify = false, version = "2"`},
		{"dns", f.dns, "dns", `name = "example.org"`},
		{"dnstcp", f.dns, "dns", `name = "example.org", transport = "tcp"`},
		{"redis", f.redis, "redis", `role = "master"`},
		{"exec", f.http, "exec", `"/bin/sh", "-c", 'curl -gs "http://$LUAVS_ADDR/" | grep -q ready'`},
		{"luahttp", f.http, "lua", `function(rs) return try(http.get("http://" .. rs.addr)).ok end`},
		{"luahttps", f.https, "lua", `function(rs) return try(http.get("https://" .. rs.addr, { verify = false })).ok end`},
		{"luatcp", f.echo, "lua", `function(rs)
			local c = try(tcp.connect(rs.addr))
			try(c:send "hello\n")
			return try(c:expect "hello") ~= nil
		end`},
		{"luatls", f.https, "lua", `function(rs)
			local c = try(tls.connect(rs.addr, { verify = false }))
			try(c:send "GET / HTTP/1.0\r\n\r\n")
			return try(c:expect "ready") ~= nil
		end`},
	}
}

// A soakExpectation is the right health of a server.
type soakExpectation struct {
	health    model.State
	isLasting bool // it is the same in all rounds
}

// expectations has the servers of the policies by name, apart from those whose health is a matter of chance.
func (f *badFarm) expectations() map[string]soakExpectation {
	all := map[string]soakExpectation{}
	up := soakExpectation{model.StateUp, true}
	for _, m := range f.machines {
		if !m.fault.isPredictable() {
			continue
		}
		isReached := m.fault != isSilent && !(m.fault == vanishes && f.isVanished)
		for _, c := range f.checks() {
			want := soakExpectation{model.StateDown, m.fault != vanishes}
			if isReached && (m.fault.responds() || !c.needsResponse()) {
				want.health = model.StateUp
			}
			all[c.name+"-"+m.name] = want
		}
	}
	for n := range soakBulkStarts {
		for i := range calmServers {
			all[bulkServerName(n, i)] = up
		}
	}
	return all
}

// wasNotified returns nil once a webhook has arrived.
func (f *badFarm) wasNotified() error {
	hooks, err := os.ReadFile(f.nginx.Path("hooks"))
	return servertest.Want(len(hooks) > 0, "no notification has arrived (error: %v)", err)
}

// soakPolicyNames has the files that the director has at all times.
var soakPolicyNames = []string{"checks", "proxy", "bulk0", "bulk1", "bulk2"}

// policies returns the text of each file by name. All of them differ with the size of the bulk policies.
func (f *badFarm) policies(bulkServers int) map[string]string {
	edit := fmt.Sprintf("-- %d\n", bulkServers)
	all := bulkPolicies(bulkServers)
	all["checks"] = edit + f.checksPolicy()
	all["proxy"] = edit + f.proxyPolicy()
	return all
}

func bulkPolicies(servers int) map[string]string {
	all := map[string]string{}
	for n := range soakBulkStarts {
		all[fmt.Sprint("bulk", n)] = bulkPolicy(n, servers)
	}
	return all
}

// checksPolicy has a virtual server for each check, and a source and a notifier for each machine. The intervals
// are long, so that a busy machine keeps up.
func (f *badFarm) checksPolicy() string {
	var text strings.Builder
	for _, ip := range directorIPs {
		for i, c := range f.checks() {
			fmt.Fprintf(&text, "virtual_server '%v' {\n", netip.AddrPortFrom(ip, firstCheckedPort+uint16(i)))
			fmt.Fprintf(&text, "  check = check.%s { every = '6s', fastinter = '1s', timeout = '%v', %s },\n", c.kind, soakCheckTimeout, c.fields)
			for _, m := range f.machinesFor(ip) {
				fmt.Fprintf(&text, "  real_server '%v' { name = '%s-%s' },\n", m.at(c.server), c.name, m.name)
			}
			text.WriteString("}\n")
		}
	}
	for i, m := range f.machines {
		fmt.Fprintf(&text, `virtual_server "%v" {
			name = %q,
			servers_from = source.http { url = "https://%[3]v/list", verify = false, every = "6s", timeout = "%[4]v" },
		}
		notify.webhook { url = "https://%[3]v/hook", verify = false, gather = "1s", pause = "5s" }
		`, netip.AddrPortFrom(directorIPv4, firstSourcePort+uint16(i)), m.sourceName(), m.at(f.https), soakCheckTimeout)
	}
	return text.String()
}

// sourceName is the name of the virtual server that gets its list from the machine.
func (m soakMachine) sourceName() string { return "source-" + m.name }

// proxyPolicy has the virtual servers that get clients. They have no checks, so that faulty machines stay in rotation.
func (f *badFarm) proxyPolicy() string {
	var text strings.Builder
	for _, s := range soakClientServices() {
		server := f.echo
		if s.protocol == "udp" {
			server = f.udpEcho
		}
		fmt.Fprintf(&text, "virtual_server '%v' {\n  protocol = %q, scheduler = 'rr',\n", s.addr, s.protocol)
		for _, m := range f.machinesFor(s.addr.Addr()) {
			if slices.Contains(s.faults, m.fault) {
				fmt.Fprintf(&text, "  real_server '%v',\n", m.at(server))
			}
		}
		text.WriteString("}\n")
	}
	return text.String()
}

func bulkPolicy(n, servers int) string {
	ip, virtualIP := netip.MustParseAddr(soakBulkStarts[n]), directorIPv4
	if ip.Is6() {
		virtualIP = directorIPv6
	}
	var text strings.Builder
	fmt.Fprintf(&text, "virtual_server '%v' {\n", netip.AddrPortFrom(virtualIP, firstBulkPort+uint16(n)))
	fmt.Fprintf(&text, "  check = check.http { every = '1s', timeout = '%v' },\n", soakCheckTimeout)
	for i := range servers {
		fmt.Fprintf(&text, "  real_server '%v' { name = %q },\n", netip.AddrPortFrom(ip, soakBulkPort), bulkServerName(n, i))
		ip = ip.Next()
	}
	return text.String() + "}\n"
}

func bulkServerName(policy, i int) string { return fmt.Sprintf("bulk%d-%d", policy, i) }
