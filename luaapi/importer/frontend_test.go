package importer

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"luavs/luaapi/importer/emit"
	"luavs/luaapi/importer/haproxy"
)

func testMachine(t *testing.T) *emit.Machine {
	m := &emit.Machine{}
	err := errors.Join(m.AddAddress("10.0.0.1"), m.AddHost("DB1.invalid=192.168.0.7"), m.AddEnv("PORT=81"), m.AddEnv("OPTS=check port 9"))
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// flat returns a policy on one line, without comments.
func flat(p *emit.Policy) string {
	var words []string
	for line := range strings.Lines(p.Text()) {
		if !strings.HasPrefix(strings.TrimSpace(line), "--") {
			words = append(words, strings.Fields(line)...)
		}
	}
	return strings.ReplaceAll(strings.Join(words, " "), ", }", " }")
}

const (
	webBackend = "\nbackend web\nserver a 192.168.0.1:80 check\n"
	webSite    = "defaults\nmode http" + webBackend + "frontend f\nbind :80\nuse_backend web\n"
	preferring = "listen a :80\nserver b 192.168.0.2 check\nuse-server b if "
	redirected = `sorry_redirect = "http://x.example/"`
)

func TestHAProxyFrontends(t *testing.T) {
	const listen = "listen a :80\n"
	for _, tt := range []struct{ text, want, not string }{
		{webSite, `virtual_server "10.0.0.1:80" { name = "web"`, "sorry"},
		{webSite + "acl dead nbsrv(web) eq 0\nredirect location http://x.example/ if dead", redirected, ""},
		{webSite + "http-request redirect code 302 location http://x.example/ if { nbsrv(web) lt 1 }", redirected, ""},
		{webSite + "redirect location http://x.example/ unless { nbsrv(web) gt 0 }", redirected, ""},
		{webSite + "acl up nbsrv(web) -m int ge 1\nredirect location http://x.example/ if !up", redirected, ""},
		{listen + "mode http\nredirect location http://x.example/ if { nbsrv 0 }", redirected, ""},
		{listen + "redirect location http://x.example/ if { nbsrv 0 }", "virtual_server", "sorry"}, // ignored in mode tcp
		{listen + "tcp-request connection reject if { nbsrv eq 0 }\ntcp-request content accept if HTTP", "virtual_server", "sorry"},
		{
			"frontend f :80\nuse_backend spare if { nbsrv(web) eq 0 }\ndefault_backend web\nbackend spare\nserver s 192.168.0.8\nserver t 192.168.0.9" + webBackend,
			`backups = { "192.168.0.8:80", "192.168.0.9:80" }, all_backups = true`, "monitor",
		},
		{
			"frontend f\nbind :80-82\nuse_backend b if { dst_port 81 } || { dst 10.9.0.0/16 }\ndefault_backend web\nbackend b\nserver b 192.168.0.2:+1000" + webBackend,
			`virtual_server "10.0.0.1:81" { name = "b"`, `"web 10.0.0.1:81"`,
		},
		{listen + "server b 192.168.0.2:+1000", `"192.168.0.2:1080"`, ""},
		{listen + "bind :::80\nserver b 192.168.0.2", `name = "a",`, ""},
		{listen + "server b 192.168.0.2\nlisten b 10.0.0.1:80\nserver b 192.168.0.3", `monitor "a"`, ""},
		{listen + "server b 192.168.0.2" + webBackend, `monitor "web" { check = check.tcp`, ""},
		{listen + "option httpchk /up", `check = check.http { method = "OPTIONS", path = "/up"`, "real_server"},
		{webSite + "listen s\nbind :9 ssl crt ${X}\nstats enable\nfrontend m :10\nmonitor-uri /\nfrontend p :11\nhttp-request use-service prometheus-exporter", ":80", ":9"},
		{"listen a\nbind :${PORT}\nserver b \"${HOST-192.168.0.2}\" \"${OPTS[*]}\"", `check.tcp { port = 9`, ":80"},
		{"global\npresetenv PORT 1\nsetenv IP 10.0.0.2\nlisten a\nbind \"$IP:$PORT\"", `"10.0.0.2:81"`, ""},
		{
			"resolvers r\nnameserver n 10.0.0.53:53\n" + listen + "server b b.example:81 resolvers r",
			`source.dns { name = "b.example", port = 81, resolver = "10.0.0.53:53" }`, "",
		},
		{listen + "default-server init-addr libc,none\nserver b b.example", `source.dns { name = "b.example" }`, ""},
		{listen + "server b 192.168.0.2 track web/a" + webBackend, `check.tcp { addr = "192.168.0.1", port = 80,`, ""},
		{listen + "option tcp-check\ntcp-check expect string a\ntcp-check expect string +b", `expect = "a", expect_match = "\\+b"`, "steps"},
		{listen + "server b 192.168.0.1:81 track web/a" + webBackend, `check.tcp { port = 80,`, "addr"},
		{listen + "option tcp-check\ntcp-check expect binary 52\ntcp-check expect binary 0008", `expect_hex = { "52", "0008" }, rules`, "steps"},
		{preferring + "{ srv_is_up(b) } { nbsrv(web) gt 1 }" + webBackend, `use_server = { { "192.168.0.2:80", monitor = monitors["web"], at_least = 2 } }`, ""},
		{preferring + "{ nbsrv(web) ge 1 }" + webBackend, `local monitors = {} monitors["web"] = monitor "web" { check = check.tcp`, `} monitor "web"`},
		{preferring + "{ srv_is_up(a/b) }", `use_server = { { "192.168.0.2:80" } }`, "monitors"},
		{webSite + "acl one nbsrv(web) eq 1\ntcp-request connection reject if !one", "only_one = true", ""},
		{listen + "server b 192.168.0.2\ntcp-request content reject if { nbsrv gt 1 }", "only_one = true", ""},
		{listen + "server b 192.168.0.2 check check-ssl ca-file /ca.pem", "verify_name = false", ""},
	} {
		p, err := withoutNames(haproxy.ImportFrom(testMachine(t)), tt.text)
		got := flat(p)
		if err != nil || !p.Complete() || !strings.Contains(got, tt.want) || tt.not != "" && strings.Contains(got, tt.not) {
			t.Errorf("%s\ngot %v\n%s\nwant %s, and not %q", tt.text, err, p.Text(), tt.want, tt.not)
		}
	}
}

func TestHAProxyFrontendsThatNeedADecision(t *testing.T) {
	for _, tt := range []struct{ text, want string }{
		{webSite + "redirect location http://x.example/ if { nbsrv(web) lt 2 }", "redirect: IPVS does not inspect requests"},
		{webSite + "redirect location http://x.example/ if { nbsrv(web) eq 0 } { path /a }", "redirect: IPVS does not inspect requests"},
		{webSite + "redirect location http://x.example/ if { nbsrv(other) eq 0 }", "another backend"},
		{webSite + "redirect location /sorry if { nbsrv(web) eq 0 }", "needs a fixed URL"},
		{webSite + "redirect scheme https", "let the servers redirect"},
		{webSite + "tcp-request connection accept if { src 10.0.0.0/8 }\ntcp-request connection reject", "tcp-request: IPVS"},
		{webSite + "frontend g :81\nuse_backend web if { req.ssl_sni a }", "use_backend: IPVS"},
		{webSite + "frontend g :81\ndefault_backend nowhere", "no backend nowhere"},
		{webSite + "frontend g\nbind :::81 v6only\ndefault_backend web", "--address IP"},
		{webSite + "frontend g :81\nuse_backend web if { nbsrv(web) eq 0 }", "only during an outage"},
		{webSite + "bind :1000-29000", "more than 20000"},
		{webSite + "bind /run/x.sock", "an IP address with a port"},
		{webSite + "bind :$NONE", "--env NONE=VALUE"},
		{webSite + "rate-limit sessions 10", "rate-limit: LuaVS has no equivalent"},
		{"listen a :80\nserver a 192.168.0.1 ssl verify none", "IPVS does not add TLS"},
		{"listen a :80\nserver a 192.168.0.1 track a", "track: expected an enabled server"},
		{"listen a :80\nserver a db2", "--resolve db2=IP"},
		{preferring + "{ srv_is_up(c) }", "use-server: choose"},
		{preferring + "{ srv_is_up(b) } || { src 10.0.0.9 }", "use-server: choose"},
		{preferring + "{ nbsrv(a) ge 2 }", "use-server: choose"},
		{preferring + "{ srv_is_up(b) }\nstick on src", "use-server: choose"},
		{preferring + "{ nbsrv(web) ge 1 }" + webBackend + "server c 192.168.0.3:80 check backup", "declare those that should count"},
		{webSite + "tcp-request connection reject if { nbsrv(web) gt 2 }", "tcp-request: IPVS"},
		{webSite + "tcp-request connection reject if { nbsrv(other) gt 1 }", "another backend"},
		{webBackend, "no frontend"},
	} {
		p, err := withoutNames(haproxy.ImportFrom(testMachine(t)), tt.text)
		if err != nil || p.Complete() || !strings.Contains(fmt.Sprint(p.Notes), tt.want) {
			t.Errorf("%s\ngot %v, %v; want %s", tt.text, p.Notes, err, tt.want)
		}
	}
}

func TestWildcardsTakeAddressesOfTheirFamily(t *testing.T) {
	m := testMachine(t)
	if err := m.AddAddress("2001:db8::1"); err != nil {
		t.Fatal(err)
	}
	p, _ := withoutNames(haproxy.ImportFrom(m), "listen a\nbind *:1\nbind :::2\nbind [::]:3 v6only")
	for addr, want := range map[string]bool{
		"10.0.0.1:1": true, "[2001:db8::1]:1": false, "10.0.0.1:2": true, "[2001:db8::1]:2": true, "10.0.0.1:3": false, "[2001:db8::1]:3": true,
	} {
		if strings.Contains(p.Text(), `virtual_server "`+addr) != want {
			t.Errorf("%s: want %v in\n%s", addr, want, p.Text())
		}
	}
}

func TestGivenHostNames(t *testing.T) {
	for name, text := range map[string]string{
		"haproxy":    "listen a :80\nserver a db1.invalid resolvers r\n",
		"ldirectord": "virtual=10.0.0.1:80\n\treal=db1.invalid:80 masq\n",
		"ipvsadm":    "-A -t 10.0.0.1:80\n-a -t 10.0.0.1:80 -r db1.invalid:80 -m\n",
	} {
		chosen, _ := choose(name, []emit.File{{}})
		p := &emit.Policy{}
		err := chosen.read(p, []emit.File{{Path: "f", Text: text}}, Options{Machine: testMachine(t)})
		if err != nil || !strings.Contains(p.Text(), `real_server "192.168.0.7:80"`) {
			t.Errorf("%s: %v\n%s", name, err, p.Text())
		}
	}
}

func TestMachineRejectsBadFlags(t *testing.T) {
	m := &emit.Machine{}
	for i, err := range []error{m.AddAddress("0.0.0.0"), m.AddAddress("10.0.0.1:80"), m.AddHost("a"), m.AddHost("=10.0.0.1"), m.AddEnv("A")} {
		if err == nil {
			t.Errorf("value %d is accepted", i)
		}
	}
}
