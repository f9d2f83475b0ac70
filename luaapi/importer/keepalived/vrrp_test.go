package keepalived

import (
	"slices"
	"strings"
	"testing"

	"luavs/luaapi/importer/emit"
)

// vrrpConf returns a vrrp_instance with more lines, in which a semicolon ends a line.
func vrrpConf(name, more string) string {
	return "vrrp_instance " + name + " {; interface eth0; virtual_router_id 51; virtual_ipaddress { 10.0.0.1 };" + more + ";};"
}

func ipv6Conf(more string) string {
	return strings.Replace(vrrpConf("web", more), "10.0.0.1", "fd00::1", 1)
}

func importedVRRP(t *testing.T, conf string) *emit.Policy {
	t.Helper()
	return imported(t, "keepalived.conf", strings.ReplaceAll(conf, ";", "\n"), Options{})
}

// codeOf returns a policy on one line, without its comments and the commas before closing braces.
func codeOf(p *emit.Policy) string {
	var words []string
	for line := range strings.Lines(p.Text()) {
		code, _, _ := strings.Cut(line, "--")
		words = append(words, strings.Fields(code)...)
	}
	return strings.ReplaceAll(strings.Join(words, " "), ", }", " }")
}

const (
	passwordConf = "authentication {; auth_type PASS; auth_pass 123456789; }"
	weightedConf = "vrrp_script s {; script /bin/true; weight 2; };"
	tracksScript = "track_script { s }"
)

func TestVRRPCarriesOver(t *testing.T) {
	web := func(more string) string { return vrrpConf("web", more) }
	global := globalConf
	process := func(lines string) string {
		return "vrrp_track_process p {;" + lines + ";};" + web("track_process { p }")
	}
	file := func(line string) string { return "track_file f {; file /run/f; };" + web("track_file { "+line+" }") }
	pair := func(group, each string) string {
		return weightedConf + "vrrp_sync_group g {; group {; web; db; };" + group + ";};" + web(each) + vrrpConf("db", each)
	}
	for _, tt := range []struct{ name, conf, want, without string }{
		{"defaults of a script", "vrrp_script s { script /bin/true };" + web(tracksScript),
			`local track_s = check.exec { "/bin/true", every = "1s", timeout = "1s", rise = 1, fall = 1 }`, "weight"},
		{"settings of a script", "vrrp_script s {; script /bin/true; interval 3; timeout 9; rise 2; fall 10; init_fail; user ops; };" + web(tracksScript),
			`user = "ops", every = "3s", timeout = "9s", rise = 2, fall = 10, initial = "fully-down" }`, ""},
		{"SLAVE with a weight", weightedConf + web("state SLAVE; priority 100;"+tracksScript),
			`priority = 100, prefer = true, track = { { track_s, name = "s", weight = 2 } }`, "strict_track"},
		{"another weight", weightedConf + web("track_script { s weight -254 reverse }"), `weight = -253, reverse = true`, ""},
		{"no weight", weightedConf + web("track_script { s weight 0 }"), `track = { { track_s, name = "s" } }, strict_track = true`, ""},
		{"a script below its use", web(tracksScript) + weightedConf, "prefer = true }", "track"},
		{"a process", process("process nginx; quorum 2; quorum_max 4; delay 1; fork_delay 2"),
			`check.process { "nginx", min = 2, max = 4, every = "500ms", rise = 5, fall = 3 }`, "weight"},
		{"parameters", process("process /bin/a -x"), `match = "^/bin/a -x$"`, ""},
		{"the first parameters", process("process /bin/a -x; param_match partial"), `match = "^/bin/a -x( |$)"`, ""},
		{"the start of a parameter", process("process /bin/a -x; param_match initial"), `match = "^/bin/a -x"`, ""},
		{"a file", file("f"), `{ check.file { path = "/run/f", want = "number", weight = 1 }, name = "f" }`, ""},
		{"a reversed file", file("f weight 2 reverse"), `weight = 2, reverse = true }, name = "f" }`, ""},
		{"a reversed file without a weight", file("f weight 0 reverse"), `weight = 0 }, name = "f", reverse = true }`, ""},
		{"interfaces", web("track_interface {; eth0; eth1 weight -5; }"), `track = { { check.interface { "eth1", every = "500ms" }, weight = -5 } }`, ""},
		{"a group drops weighted scripts", pair("", tracksScript), `group = "g" }`, "track"},
		{"a group's weight counts once", pair(tracksScript, ""), `weight = 2 } } } vrrp "db"`, `weight = 2 } } } $`},
		{"equal weights count once", pair("sync_group_tracking_weight", tracksScript), `weight = 2 } } } vrrp "db"`, `weight = 2 } } } $`},
		{"nopreempt", web("state BACKUP; nopreempt"), "priority = 100", "prefer"},
		{"MASTER", web("state MASTER; priority 9; nopreempt; preempt_delay 5"), "priority = 9, prefer = true", ""},
		{"the owner", weightedConf + web("state MASTER;"+tracksScript), "priority = 255, prefer = true", "track"},
		{"a password", web(passwordConf), `password = "12345678"`, ""},
		{"strict", global("vrrp_strict") + web(passwordConf), "version = 2", "password"},
		{"not strict here", global("vrrp_strict") + web("strict_mode off;"+passwordConf), "password", ""},
		{"no auth_type", web("authentication { auth_pass abc }"), "version = 2", "password"},
		{"a global group", global("vrrp_mcast_group4 224.0.0.118") + web(""), `multicast = "224.0.0.118"`, ""},
		{"its own group", global("vrrp_mcast_group4 224.0.0.118") + web("mcast_dst_ip 224.0.0.9"), `multicast = "224.0.0.9"`, ""},
		{"the checksum", global("vrrp_version 3; v3_checksum_as_v2") + web(""), `checksum = "rfc9568"`, "version"},
		{"unicast", web("mcast_src_ip 10.0.0.2; unicast_peer { 10.0.0.3 }"), `peers = { "10.0.0.3", "10.0.0.2" }`, ""},
		{"sync", global("lvs_sync_daemon eth1") + web(""), `sync = "eth1", sync_id = 0`, "ensure_daemon"},
		{"sync of an instance", global("lvs_sync_daemon eth1 inst db") + web("") + vrrpConf("db", ""), `sync = "eth1" } $`, `sync = "eth1" } vrrp`},
		{"sync in an instance", web("lvs_sync_daemon_interface eth1"), `sync = "eth1", sync_id = 0`, "ensure_daemon"},
		{"the first sync counts", web("lvs_sync_daemon_interface eth1") + global("lvs_sync_daemon eth2 web"), `sync = "eth1", sync_id = 0`, "eth2"},
		{"sync without VRRP", global("lvs_sync_daemon eth1 id 7") + conf(""), `interface = "eth1", sync_id = 7 }`, ""},
		{"timeouts without VRRP", global("lvs_timeouts tcp 900") + conf(""), "ipvs.timeouts { tcp = 900 }", ""},
		{"sync stays with keepalived", global("lvs_sync_daemon eth1 id 7") + web("") + conf(""), "virtual_server", "sync"},
		{"a global refresh", global("vrrp_garp_master_refresh 60") + web(""), `garp = { refresh = "1m" }`, ""},
		{"a refresh with a fraction", global("vrrp_garp_master_refresh 2.0") + web(""), `garp = { refresh = "2s" }`, ""},
		{"text after an interval", "vrrp_script s { script /bin/true; interval 7s };" + web("track_script { s }"), `every = "7s"`, ""},
		{"fractions in a script", "vrrp_script s { script /bin/true; interval 2.5; timeout 4.5 };" + web("track_script { s }"), `every = "2s", timeout = "4s"`, ""},
		{"text after a tracked weight", "vrrp_script s { script /bin/true };" + web("track_script { s weight 9, }"), "weight = 9", ""},
		{"its own refresh", global("vrrp_garp_master_refresh 60") + web("garp_master_refresh 90"), `garp = { refresh = "1m30s" }`, ""},
		{"no refresh here", global("vrrp_garp_master_refresh 60") + web("garp_master_refresh 0; garp_master_repeat 1"), "prefer", "garp"},
		{"the shortest refresh", web("garp_master_refresh 60; garp_extra_if all 30"), `garp = { refresh = "30s" }`, ""},
		{"the longest delay", global("vrrp_garp_lower_prio_delay 20") + web("garp_master_delay 10"), `garp = { delay = "20s" }`, ""},
		{"the highest count", web("garp_master_repeat 3; garp_master_refresh_repeat 2"), `garp = { count = 3 }`, ""},
		{"too high a count", web("garp_master_repeat 99"), `garp = { count = 20 }`, ""},
		{"sync with options", global("lvs_sync_daemon eth1 web 7 port 9") + web(""), `interface = "eth1", sync_id = 7, port = 9 }`, "sync ="},
		{"timeouts", global("lvs_timeouts tcp 900 udp 30") + web(""), "ipvs.timeouts { tcp = 900, udp = 30 }", ""},
		{"addresses", web("use_vmac; virtual_ipaddress_excluded { 10.0.1.1/24 dev eth1 label eth1:a }"),
			`{ "10.0.1.1/24", interface = "eth1", label = "eth1:a", advertise = false } }, virtual_mac = true`, ""},
		{"no_track", web("virtual_ipaddress { 10.0.0.2 no_track label eth0:a }"), `{ "10.0.0.2", label = "eth0:a" }`, ""},
		{"no_track on a tracked interface", web("virtual_ipaddress { 10.0.1.1 no_track dev eth1 }; track_interface { eth1 }"), `interface = "eth1"`, ""},
		{"no_track beside a tracked address", web("virtual_ipaddress {; 10.0.1.1 dev eth1 no_track; 10.0.1.2 dev eth1; }"), `interface = "eth1"`, ""},
		{"no_track of a route", web("virtual_routes { 10.2.0.0/24 dev eth1 no_track }"), `{ "10.2.0.0/24", interface = "eth1" }`, "track"},
		{"routing", web("virtual_routes { src 10.0.0.1 to 10.2.0.0/24 via 10.0.0.9 table main }; virtual_rules { from 10.0.0.1 lookup 7 }"),
			`routes = { { "10.2.0.0/24", source = "10.0.0.1", via = "10.0.0.9", table = 254 } }, rules = { { from = "10.0.0.1", table = 7 } }`, ""},
		{"no address", "vrrp_instance a {; interface eth0; virtual_router_id 1; }", `check.interface { "eth0"`, "addresses"},
		{"a cable", "vrrp_instance a {; interface eth0; dont_track_primary; virtual_router_id 1; virtual_ipaddress { 10.0.0.1 dev eth1 }; }", "addresses", "track"},
		{"IPv6", global("vrrp_mcast_group6 ff02::99") + ipv6Conf(""), `multicast = "ff02::99"`, "version"},
		{"an address of the other family", web("virtual_ipaddress { fd00::1 }"), `addresses = { "10.0.0.1" }`, ""},
		{"unicast_src_ip wins", web("unicast_src_ip 10.0.0.4; mcast_src_ip 10.0.0.2; unicast_peer { 10.0.0.3 max_ttl 255 }"), `peers = { "10.0.0.3", "10.0.0.4" }`, ""},
		{"version 2 has whole seconds", web("advert_int 0.2"), `every = "1s"`, ""},
		{"version 3 has fractions", global("vrrp_version 2") + web("version 3; advert_int 0.1;"+passwordConf), `every = "100ms"`, "password"},
		{"a delay", web("preempt_delay 5"), `prefer = { true, after = "5s" }`, ""},
		{"the lowest priority", web("priority 1"), "priority = 1,", ""},
		{"an untracked link", web("dont_track_primary; virtual_ipaddress { 10.0.1.1 dev eth1 }"), "track_link = false", ""},
		{"a route tracks it again", web("dont_track_primary; virtual_routes { 10.2.0.0/24 dev eth0 }"), "routes", "track_link"},
		{"onlink", web("virtual_routes { 10.2.0.0/24 via 10.9.0.1 dev eth0 onlink }"), `interface = "eth0", onlink = true }`, ""},
		{"peers with a prefix", web("unicast_src_ip 10.0.0.2/24; unicast_peer { 10.0.0.3/24 }"), `peers = { "10.0.0.3", "10.0.0.2" }`, ""},
		{"the owner preempts and accepts", web("state BACKUP; priority 255; nopreempt; no_accept"), "prefer = true", ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			p := importedVRRP(t, tt.conf)
			code := codeOf(p) + " $"
			if !p.Complete() || !strings.Contains(code, tt.want) || tt.without != "" && strings.Contains(code, tt.without) {
				t.Errorf("want %q and not %q in\n%s", tt.want, tt.without, p.Text())
			}
		})
	}
}

func TestVRRPNeedsADecision(t *testing.T) {
	for line, conf := range map[string]string{
		"auth_type AH":               vrrpConf("a", "authentication {; auth_type AH; auth_pass x; }"),
		"remove it on all directors": vrrpConf("a", "auth_hmac {; key 1 file:/etc/key; active_key 1; }"),
		"advert_int 60":              vrrpConf("a", "advert_int 60"),
		"old_unicast_checksum":       vrrpConf("a", "version 3; old_unicast_checksum; unicast_peer { 10.0.0.3 }"),
		"unicast_ttl 255":            vrrpConf("a", "unicast_ttl 64; unicast_peer { 10.0.0.3 }"),
		"down_timer_adverts":         vrrpConf("a", "down_timer_adverts 9"),
		"no_accept":                  vrrpConf("a", "no_accept"),
		"track_bfd":                  vrrpConf("a", "track_bfd { b }"),
		"track_scripts":              vrrpConf("a", "track_scripts { s }"),
		"track_script s":             vrrpConf("a", "track_script s"),
		"not support mtu":            vrrpConf("a", "virtual_routes { 10.2.0.0/24 dev eth0 mtu 1400 }"),
		"while eth1 is down":         vrrpConf("a", "virtual_ipaddress { 10.0.1.1 dev eth1 no_track }"),
		"while eth2 is down":         vrrpConf("a", "virtual_ipaddress { 10.0.1.1 dev eth2 no_track }; track_interface { eth2 weight -5 }"),
		"static_ipaddress":           "static_ipaddress { 10.0.0.2/24 dev eth0 };" + vrrpConf("a", ""),
		"init_file 1":                "track_file f {; file /run/f; init_file 1; };" + vrrpConf("a", "track_file { f }"),
		"share their weights":        weightedConf + "vrrp_sync_group g {; group { a b }; global_tracking; };" + vrrpConf("a", tracksScript) + vrrpConf("b", ""),
		"only with VRRP version 3":   ipv6Conf("version 2"),
		"lower hop limit":            ipv6Conf("unicast_peer { fd00::3 }"),
		"max_ttl":                    vrrpConf("a", "unicast_peer { 10.0.0.3 max_ttl 254 }"),
		"forbids unicast_peer":       vrrpConf("a", "strict_mode; unicast_peer { 10.0.0.3 }"),
		"it has no peer":             vrrpConf("a", "unicast_fault_no_peer"),
		"advert_int 0.09":            vrrpConf("a", "version 3; advert_int 0.09"),
		"from 1 to 255":              vrrpConf("a", "virtual_router_id 256"),
		"standard MAC":               vrrpConf("a", "use_vmac v 02:00:00:00:00:01"),
		"does not run it":            "vrrp_instance a {; interface eth0; virtual_router_id 1; version 3; }",
	} {
		p := importedVRRP(t, conf)
		isAbout := func(n emit.Note) bool { return n.Level == emit.Impossible && strings.Contains(n.Text, line) }
		if !slices.ContainsFunc(p.Notes, isAbout) {
			t.Errorf("no decision about %s: %v", line, p.Notes)
		}
	}
}

func TestVRRPBesideVirtualServersIsImportedOnRequest(t *testing.T) {
	text := strings.ReplaceAll(vrrpConf("web", ""), ";", "\n") + conf("")
	for _, requested := range []bool{false, true} {
		code := codeOf(imported(t, "keepalived.conf", text, Options{VRRP: requested}))
		if strings.Contains(code, `vrrp "web"`) != requested || strings.Contains(code, "fit = always_fit") != requested {
			t.Errorf("requested: %v; got %s", requested, code)
		}
	}
}

func TestAdviceToDeleteTheCheckOfHAProxy(t *testing.T) {
	for conf, want := range map[string]bool{
		weightedConf + vrrpConf("web", tracksScript):                                      true,
		"vrrp_track_process p {; process lb; };" + vrrpConf("web", "track_process { p }"): true,
		vrrpConf("web", "track_interface { eth1 }"):                                       false,
	} {
		advice := strings.Join(importedVRRP(t, conf).Advice, "\n")
		if strings.Contains(advice, "delete the tracked check of HAProxy") != want {
			t.Errorf("%s: want the advice: %v, got\n%s", conf, want, advice)
		}
	}
}

func TestAWeightWithoutPreemptionIsNoted(t *testing.T) {
	for lines, want := range map[string]bool{
		"nopreempt;" + tracksScript:                     true,
		"nopreempt; track_interface { eth1 weight -5 }": true,

		tracksScript: false,
		"nopreempt; state MASTER; priority 100;" + tracksScript: false,
		"nopreempt; track_script { s weight 0 }":                false,
		"nopreempt; track_file { f weight -254 }":               false,
	} {
		p := importedVRRP(t, weightedConf+"track_file f {; file /run/f; };"+vrrpConf("web", lines))

		report := strings.Join(p.Report(), "\n")
		if strings.Contains(report, "moves no VIP") != want {
			t.Errorf("%s: got the report %q, want a note on preemption: %v", lines, report, want)
		}
	}
}
