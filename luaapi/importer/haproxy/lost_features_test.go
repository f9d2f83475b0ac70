package haproxy

import (
	"strings"
	"testing"

	"luavs/luaapi/importer/emit"
)

// Each row has a file in which a setting matters, and one in which HAProxy ignores it or LuaVS does the same.
func TestASettingIsReportedOnlyWhereItsLossHasAnEffect(t *testing.T) {
	const (
		http   = web + "mode http|"
		srv    = web + "server-template a 3 _http._tcp.example.org resolvers dns "
		byName = web + "server-template a 3 example.org:80 resolvers dns "
		expect = web + serverA + "check|option tcp-check|tcp-check expect "
	)
	for _, tt := range []struct{ want, matters, harmless string }{
		{"ignores SRV priorities", srv, byName},
		{"ignores SRV priorities", web + "server a _http._tcp.example.org resolvers dns", web + serverA},
		{"ignores SRV priorities", srv, web + serverA + "|backend unused|server-template a 3 _http._tcp.example.org check"},
		{"despite ignore-weight", srv + "resolve-opts allow-dup-ip,ignore-weight", srv + "resolve-opts allow-dup-ip"},
		{"despite ignore-weight", web + "default-server resolve-opts ignore-weight|server-template a 3 _a._tcp.example.org", byName + "resolve-opts ignore-weight"},
		{"divides them by 256", srv, srv + "resolve-opts ignore-weight"},
		{"resolve-net: ", byName + "resolve-net 10.0.0.0/8", web + serverA + "resolve-net 10.0.0.0/8"},
		{"resolve-prefer: ", byName + "resolve-prefer ipv6", byName + "resolve-prefer ipv4"},
		{"only the IPv6 addresses", byName + "|bind [2001:db8::1]:80", byName},
		{"init-addr: ", byName + "init-addr last,192.168.0.9", byName + "init-addr last,libc,none"},
		{"proxy-v2-options: ", web + serverA + "send-proxy-v2 proxy-v2-options crc32c", web + serverA + "proxy-v2-options crc32c"},
		{"force-tlsv10: ", web + serverA + "check check-ssl force-tlsv10", web + serverA + "check force-tlsv10"},
		{"ciphers: ", web + serverA + "check check-ssl ciphers RC4", web + serverA + "check ciphers RC4"},
		{"on-error: ", web + serverA + "check observe layer4 on-error mark-down", web + serverA + "check on-error mark-down"},
		{"ok-status L7OKC: ", expect + "ok-status L7OKC string a", expect + "ok-status L7OK string a"},
		{"min-recv: ", expect + "min-recv 9 rstring a", expect + "min-recv -1 rstring a"},
		{"bind mss 1400: ", web + "bind 10.0.0.1:81 mss 1400" + serverA, web + "bind 10.0.0.1:81 nice 9" + serverA},
		{"add log_connections = true", "defaults|option tcplog" + web + serverA, web + "no option tcplog" + serverA},
		{"requests are no longer logged", http + "option httplog" + serverA, http + "option dontlognull" + serverA},
		{"IPVS retries nothing", web + "retry-on conn-failure" + serverA, "defaults|retries 3" + web + "retries 0" + serverA},
		{"IPVS retries nothing", web + "redispatch" + serverA, "defaults|option redispatch" + web + "no option redispatch" + serverA},
		{"option tcpka: ", web + "option tcpka" + serverA, web + serverA},
		{"option originalto: ", http + "option originalto" + serverA, web + "option originalto" + serverA},
		{"compression: ", http + "compression algo gzip" + serverA, web + "compression algo gzip" + serverA},
		{"slow clients", http + "option http-buffer-request" + serverA, web + "option http-buffer-request" + serverA},
		{"option checkcache: ", http + "option checkcache" + serverA, web + "option checkcache" + serverA},
		{"sorry_page", http + "errorfile 503 /x" + serverA, web + "errorfile 503 /x" + serverA},
		{"program api: ", "global|program api|command /x" + web + serverA, "global" + web + serverA},
		{"IPv4 and IPv6 needs --dataplane proxy", web + "server a [fd00::7]:80", web + "server a web1:80"},
	} {
		if got := changesOf(t, tt.matters); !strings.Contains(got, tt.want) {
			t.Errorf("%s: want %q, got\n%s", tt.matters, tt.want, got)
		}
		if got := changesOf(t, tt.harmless); strings.Contains(got, tt.want) {
			t.Errorf("%s: want no %q, got\n%s", tt.harmless, tt.want, got)
		}
	}
}

func TestTheNotesOnLogsAndWeightsChangeNoCode(t *testing.T) {
	codeOf := func(file string) string {
		p := &emit.Policy{}
		err := importAlone(p, []emit.File{{Path: "f", Text: strings.ReplaceAll(file, "|", "\n")}}, resolve)
		if err != nil {
			t.Fatal(err)
		}
		return layout.ReplaceAllString(p.Text(), " ")
	}
	const plain = web + "server-template a 3 _http._tcp.example.org resolvers dns"

	got, want := codeOf(plain+" resolve-opts ignore-weight|option tcplog"), codeOf(plain)

	if got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestAServerOfTheOtherFamilyNeedsTheProxy(t *testing.T) {
	const file = "listen web\nbind [fd00::1]:80\nserver a 192.168.0.1:80"
	p := &emit.Policy{}

	err := importAlone(p, []emit.File{{Path: "f", Text: file}}, resolve)

	if err != nil || !p.Complete() || !p.Needs.Proxy || !strings.Contains(p.Text(), `real_server "192.168.0.1:80"`) {
		t.Errorf("want a complete policy for the proxy, got %v, %+v\n%s", err, p.Needs, p.Text())
	}
	const advice = "give luavs the flag --dataplane proxy, which forwarding between IPv4 and IPv6 needs"
	if got := strings.Join(p.Report(), "\n"); !strings.Contains(got, advice) {
		t.Errorf("want %q, got\n%s", advice, got)
	}
}

// Such a policy runs only under the proxy, whose servers see the director's address.
func TestTheNoteOnALostForwardedHeaderHoldsForTheProxyToo(t *testing.T) {
	for _, header := range []string{"option forwardfor", "http-request set-header X-Forwarded-For %[src]"} {
		got := changesOf(t, web+"mode http|"+header+"|server a [fd00::7]:80")

		if want := "with the built-in proxy only if you set proxy_protocol"; !strings.Contains(got, want) {
			t.Errorf("%s: want %q, got\n%s", header, want, got)
		}
	}
}
