package keepalived

import (
	"strings"
	"testing"
)

func TestVirtualServersMeanWhatTheyDoInKeepalived(t *testing.T) {
	at := func(where, lines string) string {
		return "virtual_server " + where + " {;" + lines + "; real_server 192.168.0.1 80 { }; };"
	}
	web := func(lines string) string { return at("10.0.0.1 80", "protocol TCP;"+lines) }
	second := func(lines string) string { return ";real_server 192.168.0.2 80 {;" + lines + ";}" }
	server := func(lines string) string { return web(second(lines)) }
	group := func(line string) string { return "virtual_server_group g {;" + line + ";};" + at("group g", "") }
	url := func(lines string) string { return server("HTTP_GET {; url {;" + lines + ";};}") }
	file := func(lines string) string {
		return "track_file f {; file /run/f; weight 2; };" + server("FILE_CHECK {; track_file f;"+lines+";}")
	}
	for _, tt := range []struct{ name, conf, want, without string }{
		{"UDP by default", at("10.0.0.1 53", "ops"), `protocol "UDP", ops`, ""},
		{"ops needs UDP", web("ops"), `protocol "TCP"`, "ops"},
		{"a mark has no protocol", at("fwmark 7", ""), `virtual_server "fwmark 7"`, "protocol"},
		{"port 0 is persistent", at("10.0.0.1 0", ""), "persistence_timeout (360)", ""},
		{"with its own timeout", at("10.0.0.1", "persistence_timeout 9"), "persistence_timeout (9)", "360"},
		{"the default timeout", web("persistence_timeout"), "persistence_timeout (360)", ""},
		{"no persistence", web("persistence_timeout 0"), "", "persistence"},
		{"the last alias counts", web("lb_algo rr; lvs_sched sed"), `lvs_sched "sed"`, `"rr"`},
		{"a wrong value does not", web("lb_algo rr; lb_algo best"), `lb_algo "rr"`, "best"},
		{"the first script counts", web("quorum_up /bin/a; quorum_up /bin/b"), "/bin/a", "/bin/b"},
		{"a flag follows its scheduler", web("sh-port; lb_algo sh; sh-fallback; mh-port"), "sh_fallback", "_port"},
		{"sh gains no flag", web("lb_algo sh"), "scheduler_flags = {}", ""},
		{"nor does mh, whose flag is ignored", web("mh-port; lvs_sched mh"), "scheduler_flags = {}", ""},
		{"a flag replaces the default", web("lb_algo sh; sh-port"), "sh_port", "scheduler_flags"},
		{"wrr has no default flag", web("lb_algo sh; lb_algo wrr"), "wrr", "scheduler_flags"},
		{"numbered flags", web("lb_algo mh; flag-2; flag-1"), "mh_port, mh_fallback", ""},
		{"fractions of seconds", web("delay_loop 0.5; connect_timeout 0"), "delay_loop (0.5)", "connect_timeout"},

		{"a quorum within reach", web("quorum 4" + second("weight 3")), "quorum (4)", ""},
		{"a quorum out of reach", web("quorum 5" + second("weight 3")), "quorum (4)", ""},
		{"servers inherit a weight", web("weight 5; quorum 9" + second("weight 3")), "quorum (8)", ""},
		{"hysteresis below the quorum", web("quorum 2; hysteresis 2" + second("weight 2")), "hysteresis (1)", ""},
		{"hysteresis out of reach", web("quorum 2; hysteresis 1" + second("")), "hysteresis (0)", ""},

		{"text after a weight", server("weight 5,"), "weight (5)", ""},
		{"weight 0", server("weight 0; uthreshold 0"), "weight (0)", "uthreshold"},
		{"a flag that is off", server("inhibit_on_failure off"), "inhibit_on_failure = false", ""},
		{"a server twice", web("real_server 192.168.0.1 80 {; weight 2; }"), "weight (2)", "{}"},
		{"another family", web("real_server fd00::1 80 { }"), "192.168.0.1", "fd00"},
		{"through a tunnel", web("lb_kind TUN; real_server fd00::1 80 { }"), "fd00::1", ""},
		{"the server's method wins", web("lb_kind TUN; real_server fd00::1 80 {; lvs_method DR; }"), "192.168.0.1", "fd00"},
		{"no servers", "virtual_server 10.0.0.2 80 {; };" + web(""), "10.0.0.1", "10.0.0.2"},

		{"a short range", group("10.0.0.1-2 80"), `{ "10.0.0.1 80", "10.0.0.2 80" }`, ""},
		{"a network", group("10.0.0.2/31 80"), `{ "10.0.0.2 80", "10.0.0.3 80" }`, ""},
		{"a group of marks", group("fwmark 7"), `"fwmark 7"`, "protocol"},
		{"a group with port 0 is persistent", group("10.0.0.1 80; 10.0.0.2"), "persistence_timeout (360)", ""},
		{"a group with ports is not", group("10.0.0.1 80"), "10.0.0.1 80", "persistence"},
		{"nor with a line that is no address", group("10.0.0.1 80; 10.0.0.2:80"), "10.0.0.1 80", "persistence"},

		{"a checker may have no retry", server("retry 0; TCP_CHECK {; retry 0; }"), `80" { TCP_CHECK { retry (0) }`, ""},
		{"nb_get_retry", server("HTTP_GET {; nb_get_retry 2; url {; path /; };}"), "{ retry (2)", ""},
		{"a checker without a url", server("HTTP_GET {; retry 2; }"), "192.168.0.2", "HTTP_GET"},
		{"options of a regex", url("path /; regex ok; regex_options caseless dotall"), `regex "(?is)ok"`, ""},
		{"a regex in single quotes", url("path /; regex 'all ok'"), `regex "all ok"`, ""},
		{"escapes in a regex", url(`path /; regex "\"v\":\\d\x41\102\cA"`), `regex "\"v\":\\dAB\001"`, ""},
		{"a regex of two words", url("path /; regex all ok"), `path "/"`, "regex"},
		{"the end of a page", url("path /; regex ok$"), `regex "ok\\n?$"`, ""},
		{"its very end", url("path /; regex ok$; regex_options dollar_endonly"), `regex "ok$"`, ""},
		{"a short digest", url("path /; digest abc"), `path "/"`, "digest"},
		{"status codes add up", url("path /; status_code 200; status_code 301-302 404"), `{ path "/", status_code "200 301-302 404" }`, ""},
		{"the weight of a file", file(""), `path = "/run/f", want = "number", weight = 2 }`, ""},
		{"the checker's weight wins", file("weight -3 reverse"), "weight = -3, reverse = true", ""},
		{"a file has weight 1", "track_file f {; file /run/f; };" + server("FILE_CHECK {; track_file f; }"), `"number", weight = 1 }`, ""},

		{"variables", "$W=3;$W=4;" + server("weight ${W}0"), "weight (40)", ""},
		{"lines for other machines", server("@^other weight 3; @other weight 4"), "weight (3)", ""},
		{"a sequence with a step", group("~SEQ(N, 1, 2, 4) 10.0.0.${N} 80"), `{ "10.0.0.1 80", "10.0.0.3 80" }`, ""},
		{"a falling sequence", group("~SEQ(N, 2, 1) 10.0.0.${N} 80"), `{ "10.0.0.2 80", "10.0.0.1 80" }`, ""},
		{"a sequence from 1", group("~SEQ(N, 2) 10.0.0.${N} 80"), `{ "10.0.0.1 80", "10.0.0.2 80" }`, ""},
		{"a hexadecimal sequence", group("~SEQx(N, 9, 10) fd00::${N} 80"), `{ "fd00::9 80", "fd00::a 80" }`, ""},
		{"a list", group("~LST(N, 7, 3) 10.0.0.${N} 80"), `{ "10.0.0.7 80", "10.0.0.3 80" }`, ""},

		{"any reply", server("UDP_CHECK {; payload; require_reply; }"), "{ require_reply }", "payload"},
		{"a certain reply", server("UDP_CHECK {; payload 0g; require_reply 0a 0B; }"), `{ require_reply "0a 0B" }`, "payload"},
		{"a type of record", server("DNS_CHECK {; type aaaa; }"), `type = "AAAA"`, ""},
		{"a program's timeout", server("MISC_CHECK {; misc_path /bin/a; misc_timeout 0; }"), "/bin/a", "misc_timeout"},
		{"a flag that is on", server("alpha on"), "{ alpha }", ""},
		{"an unknown protocol", at("10.0.0.1 80", "protocol ICMP"), `protocol "UDP"`, "ICMP"},
		{"an unknown group", at("group g", "") + web(""), "10.0.0.1", "group"},
		{"an unknown file", server("FILE_CHECK {; track_file f; }"), "192.168.0.2", "check.file"},
	} {
		p := importedVRRP(t, tt.conf)
		code := codeOf(p)
		if !p.Complete() || !strings.Contains(code, tt.want) || tt.without != "" && strings.Contains(code, tt.without) {
			t.Errorf("%s: want %s without %q, got %s", tt.name, tt.want, tt.without, code)
		}
	}
}

func TestTheReportNamesWhatDiffers(t *testing.T) {
	web := func(lines string) string { return strings.Replace(conf(""), "protocol", lines+"\nprotocol", 1) }
	group := func(lines string) string {
		return "virtual_server_group g {\n" + lines + "\n}\nvirtual_server group g {\nsorry_server 127.0.0.1 80\nreal_server 192.168.0.1 80 {\n}\n}\n"
	}
	const moved = "LuaVS sends these clients to the VIP"
	for _, tt := range []struct {
		text, phrase string
		isReported   bool
	}{
		{web("sorry_server 127.0.0.1 8000"), moved, true},
		{web("sorry_server 127.0.0.1 80"), moved, false},
		{web("lb_kind DR\nsorry_server 127.0.0.1 8000"), moved, false},
		{web("sorry_server 192.168.0.9 8000"), moved, false},
		{group("10.0.0.1 80\nfwmark 7"), moved, false},
		{group("10.0.0.1 80\n10.0.0.1 81"), moved, true},
		{conf("HTTP_GET {\nurl {\npath /\nregex \"o k\"\nregex_options extended\n}\n}"), "no option extended", true},
		{web("quorum_up /a/b"), "only PATH and LANG", true},
		{web("quorum_up /a/b"), "luavs plan --allow-exec=/a --exec-user root policy.lua --probe ", true},
		{"global_defs {\n}\n" + conf(""), "out of", false},
	} {
		report := strings.Join(imported(t, "keepalived.conf", tt.text, Options{}).Report(), "\n")
		if strings.Contains(report, tt.phrase) != tt.isReported {
			t.Errorf("%s: want %q: %v, got\n%s", tt.text, tt.phrase, tt.isReported, report)
		}
	}
}
