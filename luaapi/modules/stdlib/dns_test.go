package stdlib_test

import (
	"net"
	"testing"

	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/servertest"
)

// nameServer starts a real name server for the zones below and makes its
// address known to a bench.
func nameServer(t *testing.T) func(*luatest.Bench) {
	t.Helper()
	addr := servertest.NSD(t, map[string]string{"example": `$TTL 300
@ SOA ns1.example. admin.example. 1 3600 600 86400 300
@ NS ns1.example.
@ MX 10 mail.example.
@ TXT "v=spf1 " "-all"
ns1 A 192.0.2.1
www A 192.0.2.10
www A 192.0.2.11
www AAAA 2001:db8::10
alias 20 CNAME www.example.
_web._tcp SRV 1 5 8080 www.example.
_two._tcp SRV 2 0 80 last.example.
_two._tcp SRV 1 0 80 second.example.
_two._tcp SRV 1 65535 80 first.example.
`, "2.0.192.in-addr.arpa": "$TTL 300\n@ SOA ns1.example. admin.example. 1 3600 600 86400 300\n@ NS ns1.example.\n10 PTR www.example.\n",
		"broken.example": ""})
	return func(b *luatest.Bench) { b.Set("ns", addr.String()) }
}

func TestDNS(t *testing.T) {
	servertest.Installed(t, "nsd")
	silent, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { silent.Close() })
	known := nameServer(t)
	prepare := func(b *luatest.Bench) {
		known(b)
		b.Set("mute", silent.LocalAddr().String())
	}
	gone := servertest.Port(t).String()
	const ask = `local function ask(name, kind) return dns.lookup(name, { type = kind, server = ns }) end `
	luatest.Run(t, prepare, []luatest.Case{
		{Name: "addresses", Script: ask + `local a = ask("www.example.") table.sort(a) print(table.concat(a, " "), ask("www.example.", "AAAA")[1], ask("alias.example.")[2] ~= nil)`,
			Want: "192.0.2.10 192.0.2.11\t2001:db8::10\ttrue"},
		{Name: "services", Script: ask + `local s = ask("_web._tcp.example.", "SRV")[1] print(s.host, s.port, s.priority, s.weight)`, Want: "www.example\t8080\t1\t5"},
		{Name: "texts and names", Script: ask + `print(ask("example.", "TXT")[1], ask("192.0.2.10", "PTR")[1], ask("alias.example.", "CNAME")[1], ask("example.", "NS")[1])`,
			Want: "v=spf1 -all\twww.example\twww.example\tns1.example"},
		{Name: "start of authority", Script: ask + `print(json.encode((ask("example.", "SOA"))))`,
			Want: `[{"expire":86400,"host":"ns1.example","mailbox":"admin.example","minimum":300,"refresh":3600,"retry":600,"serial":1}]`},
		{Name: "mail", Script: ask + `local m = ask("example.", "MX")[1] print(m.host, m.preference)`, Want: "mail.example\t10"},
		{Name: "a name that is not there", Script: ask + `print(ask("none.example."))`, Want: "nil\tnone.example. has no A records\tstatus"},
		{Name: "a name without such records", Script: ask + `print(ask("ns1.example.", "AAAA"))`, Want: "nil\tns1.example. has no AAAA records\tstatus"},
		{Name: "a zone that cannot be read", Script: ask + `local a, why, cause = ask("www.broken.example.") print(a, (why:gsub("resolver [0-9.:]+:", "NS:")), cause)`, Want: "nil\twww.broken.example.: NS: answered SERVFAIL\tprotocol"},
		{Name: "a server that is silent", Script: `print(dns.lookup("www.example.", { server = mute, timeout = "50ms" }))`, Want: "nil\tno answer about www.example. within 50ms\ttimeout"},
		{Name: "a server that is not there", Script: `print(dns.lookup("www.example.", { server = "` + gone + `" }))`, Want: "nil\twww.example.: connection refused\trefused"},
		{Name: "how long they hold", Script: ask + `print(select(2, ask("www.example.")), select(2, ask("alias.example.")))`, Want: "300\t20"},
		{Name: "services in the order to try them", Script: ask + `local s = ask("_two._tcp.example.", "SRV") print(s[1].host, s[2].host, s[3].host)`, Want: "first.example\tsecond.example\tlast.example"},
		{Name: "an address", Script: `print(dns.lookup("192.0.2.1")[1], dns.lookup("2001:DB8::1", { type = "AAAA" })[1])`, Want: "192.0.2.1\t2001:db8::1"},
		{Name: "what can be no name", Script: `print(dns.lookup("a..b"))`, Want: "nil\ta..b is not a domain name: label \"\": want 1 to 63 visible characters\tstatus"},
		{Name: "the name of an address, of this machine", Script: `print(dns.lookup("127.0.0.1", { type = "PTR" })[1])`, Want: "localhost"},
		{Name: "the system's resolver", Script: `local a, ttl = dns.lookup("localhost") print(a[1], ttl)`, Want: "127.0.0.1\t0"},
		{Name: "an unknown type", Script: `dns.lookup("x", { type = "AAA" })`, Err: `field "type": want "A", "AAAA", "SRV", "TXT", "PTR", "MX", "NS", "CNAME" or "SOA", got "AAA"`},
		{Name: "no address", Script: `dns.lookup("www.example.", { type = "PTR" })`, Err: `argument 1: want an address for type "PTR", got "www.example."`},
		{Name: "no name server", Script: `dns.lookup("x", { server = "ns1" })`, Err: `field "server": want the address of a name server such as "10.0.0.53"`},
		{Name: "an unknown option", Script: `dns.lookup("x", { resolver = "10.0.0.1" })`, Err: `unknown field "resolver"`},
	})
}
