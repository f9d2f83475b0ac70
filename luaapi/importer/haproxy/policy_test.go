package haproxy

import (
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"

	"luavs/luaapi/importer/emit"
)

// importAlone converts the files of a machine of which nothing is known.
var importAlone = ImportFrom(&emit.Machine{})

func resolve(name string) ([]netip.Addr, error) {
	if name != "web1" {
		return nil, errors.New("no such host")
	}
	return []netip.Addr{netip.MustParseAddr("fd00::7"), netip.MustParseAddr("192.168.0.7")}, nil
}

// A row is a file in which | ends a line, and a part of its policy.
type row struct{ file, want string }

// layout matches comments and white space.
var layout = regexp.MustCompile(`(\s|-- .*)+`)

// importAll imports each row. Either all need a decision, or none does.
func importAll(t *testing.T, needDecision bool, rows []row) {
	t.Helper()
	machine := &emit.Machine{
		Addresses: []netip.Addr{netip.MustParseAddr("10.0.0.1"), netip.MustParseAddr("fd00::1")},
		Env:       map[string]string{"PORT": "81"},
	}
	for _, r := range rows {
		p := &emit.Policy{}
		err := ImportFrom(machine)(p, []emit.File{{Path: "f", Text: strings.ReplaceAll(r.file, "|", "\n")}}, resolve)
		code := strings.ReplaceAll(layout.ReplaceAllString(p.Text(), " "), ", }", " }")
		if err != nil || p.Complete() == needDecision || !strings.Contains(code, r.want) {
			t.Errorf("%s: want %s, got %v\n%s", r.file, r.want, err, code)
		}
	}
}

const (
	web     = "|listen web|bind 10.0.0.1:80|"
	serverA = "|server a 192.168.0.1 "
	serverB = "|server b 192.168.0.2 "
	timing  = `rules = "haproxy", every = "2s"`
)

func TestInheritance(t *testing.T) {
	importAll(t, false, []row{
		{web + serverA, `name = "web", scheduler = "wrr", policy = policy.haproxy {}, real_server "192.168.0.1:80" { name = "a" }`},
		{"defaults|default-server weight 5" + web + serverA, `{ name = "a", weight = 5 }`},
		{"defaults|default-server check inter 5s|default-server rise 4" + web + "default-server fall 6" + serverA, `every = "5s", rise = 4, fall = 6 }`},
		{"defaults|default-server weight 5" + web + "default-server weight 6" + serverA + serverB + "weight 7", `weight = 6 }, real_server "192.168.0.2:80" { name = "b", weight = 7 }`},
		{web + serverA + "|default-server weight 6" + serverB, `{ name = "a" }, real_server "192.168.0.2:80" { name = "b", weight = 6 }`},
		{web + serverA + "weight 6" + serverB, `{ name = "b" }`},
		{web + "default-server check" + serverA + serverB + "no-check", `{ name = "b", check = {} }`},
		{web + "default-server disabled" + serverA + "enabled" + serverB, `{ name = "a" }, real_server "192.168.0.2:80" { name = "b", weight = 0 }`},
		{"defaults|default-server inter 5s" + web + "default-server rise 4", `every = "5s", rise = 4 }`},

		{"defaults|balance leastconn" + web + serverA, `scheduler = "wlc"`},
		{"defaults|balance leastconn" + web + "balance source|balance random" + serverA, `scheduler = "twos"`},
		{"defaults|balance leastconn|defaults" + web + serverA, `scheduler = "wrr"`},
		{"defaults x|balance leastconn|defaults from x" + web + serverA, `scheduler = "wlc"`},
		{"defaults x|balance leastconn|defaults y|listen web from x|bind 10.0.0.1:80" + serverA, `scheduler = "wlc"`},
		{"defaults x|default-server weight 5 check|defaults y from x|default-server weight 6" + web + serverA, timing + ` }, policy = policy.haproxy {}, real_server "192.168.0.1:80" { name = "a", weight = 6 }`},
		{"defaults|option httpchk" + web + "option redis-check" + serverA + "check", "check.redis {"},
		{"defaults|option httpchk|http-check expect status 200" + web + "http-check expect status 204" + serverA + "check", "status = 204,"},
		{"defaults|option httpchk|http-check expect string up" + web + "option httpchk /a" + serverA + "check", `path = "/a", version = "1.0", rules`},
		{"defaults|option httpchk /a" + web + "http-check send meth HEAD" + serverA + "check", `method = "HEAD", path = "/",`},
		{"defaults|option httpchk|http-check disable-on-404" + web + "option httpchk" + serverA + "check", "degraded_status = 404"},
		{"defaults|option httpchk|http-check expect string up" + web + "http-check disable-on-404" + serverA + "check", `body = "up", degraded_status`},
		{"defaults|tcp-check expect string up" + web + "option tcp-check" + serverA + "check", "check.tcp { rules"},
		{"defaults|option tcp-check|tcp-check expect string up" + web + "option tcp-check" + serverA + "check", `expect = "up"`},
		{"defaults|option allbackups" + web + serverA + serverB + "backup", `{ backups = { "192.168.0.2:80" }, all_backups = true }`},
		{"defaults|option allbackups" + web + "no option allbackups" + serverA + serverB + "backup", `{ backups = { "192.168.0.2:80" } }`},
		{"defaults|option allbackups" + web + serverA, "policy.haproxy {}"},
		{"defaults|disabled" + web + "enabled" + serverA + "|listen off|bind 10.0.0.1:80" + serverB, `name = "web"`},
		{"defaults|stats enable" + web + "balance leastconn|listen page|bind 10.0.0.1:80", `scheduler = "wlc"`},
		{web + "default-server on-marked-down shutdown-sessions" + serverA + serverB, "shutdown_sessions = true"},
	})
}

func TestUnitsAndTiming(t *testing.T) {
	checked := func(options string) string { return web + serverA + "check " + options }
	importAll(t, false, []row{
		{checked(""), "check.tcp { " + timing + " }"},
		{checked("inter 500"), `every = "500ms"`},
		{checked("inter 250000us"), `every = "250ms"`},
		{checked("inter 2m"), `every = "2m"`},
		{checked("inter 1d"), `every = "24h0m"`},
		{checked("fastinter 1999 downinter 9s"), `fastinter = "1.999s", downinter = "9s"`},
		{checked("fastinter 5s"), timing + `, fastinter = "5s" }`},
		{checked("init-state fully-down"), `initial = "fully-down"`},
		{checked("|timeout check 3000"), `check.tcp { connect_timeout = "2s", ` + timing + `, timeout = "3s" }`},
		{checked("|timeout check 10s|timeout connect 5s"), `connect_timeout = "2s"`},
		{checked("inter 8s|timeout check 10s|timeout connect 5s"), `connect_timeout = "5s"`},
		{checked("|timeout check 10s|contimeout 500|option redis-check"), `check.redis { connect_timeout = "500ms"`},
		{checked("|timeout check 2s"), "check.tcp { " + timing + `, timeout = "2s" }`},
		{checked("inter 3s|timeout check 600|timeout connect 5s"), `every = "3s", timeout = "3s" }`},
		{checked("inter 3s|timeout check 600|timeout connect 1s"), `every = "3s", timeout = "1s" }`},
		{checked("inter 3s|timeout check 600|timeout connect 5s|option httpchk"), `every = "3s", timeout = "600ms" }`},
		{checked("|timeout check 2s|timeout connect 500us"), `connect_timeout = "1ms"`},
		{checked("|timeout check 500us|option httpchk"), `timeout = "1ms"`},
		{checked("inter 1500us"), `every = "2ms"`},
		{checked("|timeout connect 1s"), "check.tcp { " + timing + " }"},
		{checked("|timeout check 10s|option external-check|external-check command /x"), `convention = "haproxy", rules`},
		{checked("|stick-table type ip size 1k expire 1h|stick on src"), "persistence = 3600,"},
		{checked("|stick-table type ip size 1k expire 100|stick on src"), "persistence = 1,"},
		{checked("slowstart 30s weight 9"), `weight = 900, slow_start = "30s"`},
		{checked("slowstart 30s weight 10"), `weight = 10, slow_start = "30s"`},
		{checked("slowstart 30s|balance source"), `{ name = "a" }`},
		{checked("slowstart 30s|balance source|hash-type consistent"), `slow_start = "30s"`},
	})
}

func TestAShortTimeoutCheckGetsANote(t *testing.T) {
	const note = "timeout check: now includes the time to connect, for which HAProxy allows another "
	for directives, want := range map[string]string{
		"option httpchk|timeout check 600|timeout connect 5s": note + "3s",
		"option httpchk|timeout check 1s|timeout connect 1s":  note + "1s",
		"option httpchk|timeout check 10s|timeout connect 5s": "",
		"option httpchk|timeout connect 5s":                   "",
		"timeout check 600|timeout connect 5s":                "",
	} {
		p := &emit.Policy{}
		text := strings.ReplaceAll(web+directives+serverA+"check inter 3s", "|", "\n")

		err := importAlone(p, []emit.File{{Path: "f", Text: text}}, resolve)

		got := regexp.MustCompile(note + `\w+`).FindString(p.Text())
		if err != nil || got != want {
			t.Errorf("%s: got the note %q and %v, want %q", directives, got, err, want)
		}
	}
}

func TestChecks(t *testing.T) {
	const http = "option httpchk|http-check "
	with := func(directives, options string) string { return web + directives + serverA + "check " + options }
	importAll(t, false, []row{
		{with("option httpchk", ""), `check.http { method = "OPTIONS", path = "/", version = "1.0", rules`},
		{with("option httpchk /up", ""), `method = "OPTIONS", path = "/up"`},
		{with(`option httpchk GET /up HTTP/1.1\r\nHost:\ shop\r\nX-A:\ b`, ""), `method = "GET", path = "/up", version = "1.1", host = "shop", headers = { ["X-A"] = "b" }`},
		{with(http+"send meth POST uri /up hdr host shop body hi", ""), `method = "POST", path = "/up", version = "1.0", host = "shop", request_body = "hi"`},
		{with(http+"expect status 200,300-302", ""), `status = { 200, "300-302" }`},
		{with(http+"expect ! rstatus ^5", ""), `status = "200-499"`},
		{with(http+"expect rstatus ^2|http-check expect ! status 204", ""), `status = { "200-203", "205-299" }`},
		{with(http+"expect string 'all ok'", ""), `body = "all ok", status = "200-599", body_limit = 16384`},
		{"global|tune.bufsize 128k|" + with(http+"expect rstring ok", ""), `body_limit = 131072`},
		{with(http+"expect ! hdr name x-down", ""), `response_headers = { ["x-down"] = false }`},
		{with(http+"disable-on-404", ""), "degraded_status = 404, degraded_weight = 0, rules"},
		{with("option tcp-check|tcp-check expect string hi|tcp-check send-binary 0a|tcp-check expect rstring ^ok", ""), `steps = { { expect = "hi" }, { send_hex = "0a", expect_match = "^ok" } }`},
		{with("option tcp-check|tcp-check connect|tcp-check connect port 82", "port 81"), "check.tcp { port = 81, " + timing + " }, check.tcp { port = 82, "},
		{with("tcp-check expect string hi", ""), "check.tcp { rules"},
		{with("option smtpchk", ""), "check.smtp { esmtp = false,"},
		{with("option smtpchk EHLO lb", ""), `esmtp = true, helo = "lb"`},
		{with("option pgsql-check user ops", ""), `check.tcp { send_hex = "000000120003000075736572006f70730000"`},
		{with("option external-check|external-check command /bin/up", ""), `check.exec { "/bin/up", convention = "haproxy"`},
		{with("option external-check|external-check command /x|external-check path /opt/bin:/bin", ""), `env = { PATH = "/opt/bin:/bin" }`},
		{"defaults|external-check path /opt/bin|" + with("option external-check|external-check command /x", ""), `env = { PATH = "/opt/bin" }`},

		{with("", "check-ssl"), "check.tls { verify = false,"},
		{with("", "check-ssl ca-file /ca"), `verify_name = false, roots = "/ca", verify = true`},
		{with("", "check-ssl ca-file /ca verify none"), "check.tls { verify = false,"},
		{with("", "check-ssl ca-file /ca verifyhost a check-sni b"), `{ server_name = "b", roots = "/ca"`},
		{"global|ssl-server-verify none" + with("", "check-ssl ca-file /ca"), "check.tls { verify = false,"},
		{"global|ssl-server-verify none" + with("", "check-ssl ca-file /ca verify required"), "verify = true"},
		{"global|ca-base /a|global|crt-base /b" + with("", "check-ssl ca-file ca crt own"), `key = "/b/own", verify_name = false, roots = "/a/ca"`},
		{"global|ca-base /a" + with("", "check-ssl ca-file /ca"), `roots = "/ca"`},
		{with("option httpchk", "check-ssl check-alpn h2"), `check.https { method = "OPTIONS", path = "/", version = "2"`},
		{with("option httpchk", "proto h2"), `check.http { method = "OPTIONS", path = "/", version = "2"`},
		{with("option httpchk", "proto h2 check-proto h1"), `version = "1.0"`},
		{with(http+"connect port 81", "proto h2"), `version = "1.0"`},
		{with("option httpchk", "check-ssl check-alpn h2 check-proto h2"), `version = "2"`},
		{with("", "check-send-proxy"), `proxy_protocol = "v1"`},
		{web + serverA + "agent-check agent-port 97 agent-inter 5s addr 192.168.0.9", `check = check.agent { addr = "192.168.0.9", port = 97, every = "5s" }`},
		{web + serverA + "track other/b|backend other|server b 192.168.0.2:81 check", `scheduler = "wrr", check = check.tcp { addr = "192.168.0.2", port = 81,`},
		{web + serverA + "track other/b|backend other|server b 192.168.0.1:81 check port 82", `scheduler = "wrr", check = check.tcp { port = 82,`},
		{web + serverA + "track b|server b 192.168.0.2:80 check", `check = check.tcp { addr = "192.168.0.2", port = 80,`},
		{web + serverA + "track other/b|backend other|server b 192.168.0.2:81 check ssl send-proxy", `"wrr", check = check.tls { proxy_protocol = "v1", addr`},
		{with("option ssl-hello-chk", ""), `check.tcp { send_hex = "160300`},
		{with("option smtpchk EHLO", ""), "check.smtp { esmtp = false,"},
		{with("option ldap-check", "check-ssl"), `check.ldap { tls = "implicit"`},
		{with("option redis-check", "check-ssl"), `expect = "+PONG"`},
		{with(http+"expect comment c rstring ^ok|http-check expect hdr name a value b", ""), `body_match = "^ok", response_headers = { ["a"] = "b" }`},
		{with(http+"send hdr content-length 2 hdr a 5%%", ""), `headers = { ["a"] = "5%" }`},
		{with(`option httpchk GET / HTTP/1.1\r\nConnection:\ Close`, ""), `version = "1.1", rules`},
		{with(http+"send hdr Connection Upgrade", ""), `headers = { ["Connection"] = "Upgrade" }`},
		{with(`option tcp-check|tcp-check send \x41 # b|tcp-check expect string a|tcp-check expect string b+`, ""), `check.tcp { send = "A", expect = "a", expect_match = "b\\+"`},
		{with("option tcp-check|tcp-check expect binary 0a|tcp-check expect binary 0b", ""), `check.tcp { expect_hex = { "0a", "0b" }, rules`},
	})
}

func TestAddressesAndRules(t *testing.T) {
	const backends = "|backend x" + serverA + "|backend y" + serverB
	front := func(rules string) string { return "frontend f|bind 10.0.0.1:80|default_backend x|" + rules + backends }
	const toX, toY = `virtual_server "10.0.0.1:80" { name = "x"`, `virtual_server "10.0.0.1:80" { name = "y"`
	importAll(t, false, []row{
		{"listen web|bind *:80" + serverA, `virtual_server "10.0.0.1:80" { name = "web",`},
		{"listen web|bind :::80 v6only|server a [fd00::2]", `virtual_server "[fd00::1]:80" { name = "web",`},
		{"listen web|bind 10.0.0.1:80-81|server a 192.168.0.1:+1000", `real_server "192.168.0.1:1081"`},
		{"listen any|bind :80" + serverB + web + serverA, `virtual_server "10.0.0.1:80" { name = "web"`},
		{web + "server a web1:${PORT}", `real_server "192.168.0.7:81"`},
		{web + "server a web1:${UNSET-82}", `real_server "192.168.0.7:82"`},
		{"global|presetenv PORT 82" + web + "server a web1:$PORT", `real_server "192.168.0.7:81"`},
		{"global|setenv PORT 82" + web + "server a web1:$PORT", `real_server "192.168.0.7:82"`},
		{"resolvers r|nameserver n 10.0.0.53" + web + "server a web1:81 resolvers r", `source.dns { name = "web1", port = 81, resolver = "10.0.0.53:53" }`},
		{web + "server-template a 3 _http._tcp.shop", `source.dns { name = "_http._tcp.shop", type = "SRV" }`},

		{front("use_backend y if { dst_port 79:80 }"), toY},
		{front("use_backend y if { dst_port gt 80 }"), toX},
		{front("use_backend y if { dst_port lt 80 }"), toX},
		{front("use_backend y unless { dst 10.0.0.0/24 }"), toX},
		{front("acl p dst_port 81|acl p dst_port 80|use_backend y if p !FALSE"), toY},
		{front("use_backend y if { dst_port 81 } { path / }"), toX},
		{front("use_backend y if { dst_port 80 } or { path / }"), toY},
		{front("use_backend y if { nbsrv(x) eq 0 }"), `backups = { "192.168.0.2:80" }, all_backups = true`},
		{front("mode http|redirect location https://sorry/ if { nbsrv(x) lt 1 }"), `sorry_redirect = "https://sorry/"`},
		{front("tcp-request connection reject unless { nbsrv(x) eq 1 }"), "only_one = true"},
		{front(""), `monitor "y"`},
		{web + "use-server a if { nbsrv(y) gt 1 }" + serverA + "|backend y" + serverB, `monitor = monitors["y"], at_least = 2`},
		{web + "use-server a if { srv_is_up(web/a) }" + serverA, `use_server = { { "192.168.0.1:80" } }`},
		{front("use_backend y"), toY},
		{front("use_backend y if { dst_port -m int le 80 } { dst_port ge 80 } ! { always_false }"), toY},
		{"listen web ipv4@10.0.0.1:81" + serverA, `real_server "192.168.0.1:81"`},
		{web + "server a web2:81 init-addr last,none", `source.dns { name = "web2"`},
		{web + "server a web1:81 init-addr last,none", `real_server "192.168.0.7:81"`},
		{"listen web|bind [fd00::1]:80|server-template a 3 shop:81", `type = "AAAA"`},
	})
}

func TestWhatBecomesOfAddressesThatLeaveDNS(t *testing.T) {
	const (
		drain    = `drain = "1h"`
		followed = "|server n web1:81 resolvers r "
		sticky   = web + "stick-table type ip size 1k expire 30m|stick on src" + followed
		advice   = "are now cut at once"
		holds    = "resolvers r|hold obsolete 30s|hold valid 30s|hold nx 5s" + web + followed
	)
	for _, tt := range []struct {
		file, text string
		want       int
	}{
		{web + followed, drain, 1},
		{web + followed + "|server-template a 3 shop:81", drain, 1},
		{web + "server a web2:81 init-addr none", drain, 1},
		{web + serverA, drain, 0},
		{web, drain, 0},
		{sticky, drain, 0},
		{sticky, advice, 1},
		{sticky + serverB + "check", drain, 0},
		{sticky + "agent-check agent-port 82", drain, 0},
		{sticky + "check", drain, 1},
		{sticky + "check" + serverB, drain, 1},
		{sticky + "check", advice, 0},
		{web + serverA + "|backend monitored" + followed, drain, 0},
		{web + followed + serverB + "backup", "drain = 0", 0},
		{web + "default-server on-marked-up shutdown-backup-sessions" + followed + serverB + "backup", `name = "b", drain = 0`, 1},
		{holds, "hold obsolete: left out; source.dns drains", 1},
		{holds, "hold valid: left out", 0},
		{holds, `port = 81, every = "30s" }`, 1},
		{"resolvers r|hold valid 100" + web + followed, `port = 81, every = "1s" }`, 1},
		{"resolvers r|hold nx 5s" + web + followed, "every =", 0},
		{holds, "hold nx: left out; source.dns keeps", 1},
	} {
		p := &emit.Policy{}

		err := importAlone(p, []emit.File{{Path: "f", Text: strings.ReplaceAll(tt.file, "|", "\n")}}, resolve)

		if got := strings.Count(p.Text(), tt.text); err != nil || got != tt.want {
			t.Errorf("%s: got %s %d times and %v, want it %d times in\n%s", tt.file, tt.text, got, err, tt.want, p.Text())
		}
	}
}

func TestWhatNeedsADecision(t *testing.T) {
	const counts = web + "use-server a if { nbsrv(y) ge 1 }" + serverA + "|backend y" + serverB
	const countsOthers = "declare those that should count"
	importAll(t, true, []row{
		{web + "bind 10.0.0.1:443 ssl" + serverA, "bind ssl"},
		{web + "bind 10.0.0.1:82-81" + serverA, "a range such as"},
		{web + "server a web2", "--resolve web2=IP"},
		{web + "server a web1:$UNSET", "--env UNSET=VALUE"},
		{web + "server a web1:-80", "0 is not a port"},
		{web + serverA + "weight heavy", "expected a number"},
		{web + serverA + "check inter 2sec", "expected a duration"},
		{web + serverA + "track web/a", "track: expected an enabled server"},
		{web + serverA + "source 10.0.0.2", "source: IPVS forwards"},
		{"defaults|default-server ssl" + web + serverA + "check", "check.tls {"},
		{web + serverA + "check ssl port 81", "check.tcp { port = 81,"},
		{web + serverA + "send-proxy-v2" + serverB + "send-proxy", "let this one expect v2 too"},
		{web + serverA + serverB + "send-proxy", "let this one expect v1 too"},
		{web + "option httpchk|http-check expect ! string down" + serverA + "check", "add a function to the check"},
		{web + "option httpchk|http-check send meth GET|http-check send uri /b" + serverA + "check", "send for the same connection"},
		{web + "option transparent" + serverA, "may change who gets traffic"},
		{web + "mode http|http-request deny if { path /admin }" + serverA, "IPVS does not inspect requests"},
		{"frontend f|bind 10.0.0.1:80|default_backend x", "no backend x"},
		{"frontend f|bind 10.0.0.1:80|use_backend x if { path /a }|backend x" + serverA, "use_backend: IPVS does not inspect requests"},
		{"backend x" + serverA, "no frontend sends clients"},
		{web + "bind 10.0.0.2:1-20001" + serverA, "more than 20000"},
		{web + "bind 10.0.0.2:80 interface eth0" + serverA, "bind interface"},
		{"global|unsetenv PORT" + web + "server a web1:$PORT", "--env PORT=VALUE"},
		{web + ".if defined(A)" + serverA + "|.endif", "all branches"},
		{web + "mode http|redirect scheme https" + serverA, "let the servers redirect"},
		{web + "tcp-request content reject if { nbsrv(y) eq 0 }" + serverA + "|backend y" + serverB, "another backend"},
		{web + "use_backend y if { nbsrv(web) eq 0 }" + serverA + "|backend y" + serverB + "backup", "cannot simply be backups"},
		{web + "use-server a if { path /a }" + serverA, "use-server: choose"},
		{web + "use-server a if { srv_is_up(b) }" + serverA + serverB, "use-server: choose"},
		{web + "use-server a if { srv_is_up(a) }" + serverA + "weight 0", "use-server: choose"},
		{web + "stick on src" + serverA + "on-marked-up shutdown-backup-sessions", "all servers alike"},
		{web + "server-template a 3 192.168.0.1:80", "expected a name in DNS"},
		{web + "server-template a 3 shop:80 disabled", "get weight 1, not 0"},
		{web + "server-template a 3 a:80 check|server-template b 3 b:80", "the same checks"},
		{web + "option mysql-check" + serverA + "check check-ssl", "no longer uses TLS"},
		{web + "option external-check|external-check command up" + serverA + "check", "absolute path"},
		{web + "option httpchk|http-check expect status 100" + serverA + "check", "no status from 200"},
		{web + "option httpchk|http-check send hdr a %[src]" + serverA + "check", "check.lua"},
		{web + serverA + "check check-ssl ca-file @system-ca", "server_name"},
		{web + "use-server c if { srv_is_up(c) }" + serverA, "use-server: choose"},
		{web + "stick on src|use-server a if { srv_is_up(a) }" + serverA, "use-server: choose"},
		{counts + "backup", countsOthers},
		{counts + "weight 0", countsOthers},
		{counts + "agent-check agent-port 97", countsOthers},
		{counts + serverA + "check", countsOthers},
		{counts + "|server c 192.168.0.2", countsOthers},
		{counts + "check|option httpchk|http-check disable-on-404", countsOthers},
	})
}

// Most scripts work with the standard PATH, so an unknown variable must not keep the policy from loading.
func TestACheckPathWithAnUnknownVariableIsOnlyAWarning(t *testing.T) {
	const (
		path    = `|external-check path "/opt/bin:$PATH"`
		backend = web + "option external-check|external-check command /x" + serverA + "check"
	)
	importAll(t, false, []row{
		{backend + path, `convention = "haproxy", ` + timing},
		{"defaults" + path + backend, `convention = "haproxy", ` + timing},
		{"global|setenv PATH /bin" + backend + path, `env = { PATH = "/opt/bin:/bin" }`},
	})

	p := &emit.Policy{}
	file := emit.File{Path: "f", Text: strings.ReplaceAll(backend+path, "|", "\n")}
	err := importAlone(p, []emit.File{file}, resolve)
	if err != nil || !strings.Contains(p.Text(), "PATH=VALUE") {
		t.Errorf("want a note that asks for the variable, got %v\n%s", err, p.Text())
	}
}

func TestDroppedOptionsOfBindAreNamed(t *testing.T) {
	p := &emit.Policy{}
	file := emit.File{Path: "f", Text: "listen web\nbind 10.0.0.1:80 v4v6 maxconn 10\nserver a 192.168.0.1"}
	err := importAlone(p, []emit.File{file}, resolve)
	if err != nil || !p.Complete() || !strings.Contains(p.Text(), "bind maxconn 10:") {
		t.Errorf("want a complete policy that names maxconn, got %v\n%s", err, p.Text())
	}
}

func TestAnErrorCausesNoSecondLoss(t *testing.T) {
	const spare = "|backend spare|server s 192.168.0.9:80 check backup"
	importAll(t, true, []row{
		{web + "option httpchk /up|server a web9 check", `check = check.http { method = "OPTIONS", path = "/up"`},
		{web + "server a web9 backup weight 3", "options backup, weight"},
		{"listen web|bind web9:443|balance leastconn" + serverA, `virtual_server "192.0.2.2:443" { name = "web", scheduler = "wlc"`},
		{"frontend f|bind 10.0.0.1:80|use_backend spare if { nbsrv(web) eq 0 }|default_backend web|backend web" + serverA + spare, `real_server "192.168.0.9:80"`},
	})
}

func TestABackendBehindADecisionIsNotCalledUnused(t *testing.T) {
	const backends = "default_backend web\nbackend web\nserver a 192.168.0.1:80\nbackend api\nserver b 192.168.0.2:80"
	for rule, want := range map[string]emit.Level{"": emit.Explained, "use_backend api if { path_beg /api }": emit.Changed} {
		p := &emit.Policy{}
		err := importAlone(p, []emit.File{{Path: "f", Text: "frontend f\nbind 10.0.0.1:80\nmode http\n" + rule + "\n" + backends}}, resolve)
		i := slices.IndexFunc(p.Notes, func(n emit.Note) bool { return strings.HasPrefix(n.Text, "backend api:") })
		if err != nil || i < 0 || p.Notes[i].Level != want {
			t.Errorf("%q: want level %d, got %v, %v", rule, want, p.Notes, err)
		}
	}
}

func TestAPatternNeverPassesAnEmptyBody(t *testing.T) {
	expecting := func(pattern string) string {
		return web + "option httpchk|http-check expect rstring '" + pattern + "'|server a 192.168.0.1:80 check"
	}
	importAll(t, false, []row{
		{expecting(".*"), `body_match = "(?s)."`},
		{expecting("^(ok)?"), `body_match = "(?s)."`},
		{expecting("[0-9]*$"), `body_match = "(?s)."`},
		{web + "option tcp-check|tcp-check expect rstring .*|server a 192.168.0.1:80 check", `expect_match = "(?s)."`},
		{expecting(".+"), `body_match = ".+"`},
	})
	importAll(t, true, []row{
		{expecting("^[0-9]*$"), "matches an empty response"},
		{expecting("^$"), "matches an empty response"},
	})
}

func TestOnlyAKnownOptionIsSaidToHaveNoEffect(t *testing.T) {
	const section = "global|healthcheck leader|type httpchk GET /primary"
	const connect = web + serverA + "check|option tcp-check|tcp-check connect "
	for file, want := range map[string]emit.Level{
		web + serverA + "tfo pool-max-conn 5":                emit.LeftOut,
		web + serverA + "novelty":                            emit.Changed,
		web + "option logasap" + serverA:                     emit.LeftOut,
		web + "option novelty" + serverA:                     emit.Changed,
		web + "bind 10.0.0.1:81 nice 9 tfo" + serverA:        emit.LeftOut,
		web + "bind 10.0.0.1:81 nice 9 novelty" + serverA:    emit.Changed,
		connect + "linger":                                   emit.LeftOut,
		connect + "novelty":                                  emit.Changed,
		section + web + serverA + "check":                    emit.Changed,
		section + web + serverA + "check healthcheck leader": emit.Impossible,
		section + "|defaults|default-server healthcheck leader" + web + serverA + "check": emit.Impossible,
	} {
		p := &emit.Policy{}
		err := importAlone(p, []emit.File{{Path: "f", Text: strings.ReplaceAll(file, "|", "\n")}}, resolve)

		got := emit.LeftOut
		for _, note := range p.Notes {
			if !strings.HasPrefix(note.Text, "no timeout:") {
				got = max(got, note.Level)
			}
		}
		if err != nil || got != want {
			t.Errorf("%s: want level %d, got %v, %v", file, want, p.Notes, err)
		}
	}
}

func TestSendProxy(t *testing.T) {
	importAll(t, false, []row{
		{web + serverA + "send-proxy", `proxy_protocol = "v1", real_server`},
		{web + "default-server send-proxy-v2" + serverA + serverB, `proxy_protocol = "v2", real_server`},
		{web + "default-server send-proxy" + serverA + "no-send-proxy", `policy.haproxy {}, real_server`},
		{web + serverA + "check send-proxy-v2", `check.tcp { proxy_protocol = "v2",`},
		{web + serverA + "check port 81 send-proxy", "check.tcp { port = 81,"},
		{web + serverA + "check check-send-proxy", `policy.haproxy {}, real_server`},
	})
}

func TestTrackingAProgramNeedsADecisionUnlessItGetsTheSameAddress(t *testing.T) {
	const tracker = web + "server a 192.168.0.1:80 track other/b|backend other|option external-check|external-check command /x|"
	importAll(t, false, []row{{tracker + "server b 192.168.0.1:80 check", `"wrr", check = check.exec`}})
	importAll(t, true, []row{
		{tracker + "server b 192.168.0.1:81 check", "track: the program"},
		{tracker + "server b 192.168.0.2:80 check", "track: the program"},
	})
}

// HAProxy accepts the Common Name of a certificate, and LuaVS does not.
func TestTheNoteForVerifyhostNamesTheCureForACommonName(t *testing.T) {
	for options, want := range map[string]bool{"verifyhost a": true, "verifyhost a verify none": false, "": false} {
		file := web + serverA + "check check-ssl ca-file /ca " + options
		p := &emit.Policy{}

		err := importAlone(p, []emit.File{{Path: "f", Text: strings.ReplaceAll(file, "|", "\n")}}, resolve)

		got := strings.Contains(fmt.Sprint(p.Notes), "only a Common Name, set verify_name = false")
		if err != nil || got != want || !p.Complete() {
			t.Errorf("%q: got the notes %v and the error %v, want that advice: %v", options, p.Notes, err, want)
		}
	}
}
