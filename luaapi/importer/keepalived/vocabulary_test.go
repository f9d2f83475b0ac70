package keepalived

import (
	"slices"
	"strings"
	"testing"

	"luavs/luaapi/importer/emit"
)

// levelAt returns the highest level of the notes on the first line of a configuration that has a text, and whether
// there is such a note. In the configuration, a semicolon ends a line.
func levelAt(t *testing.T, conf, text string) (level emit.Level, isNoted bool) {
	t.Helper()
	before, _, _ := strings.Cut(strings.ReplaceAll(conf, ";", "\n"), text)
	line := 1 + strings.Count(before, "\n")
	for _, note := range importedVRRP(t, conf).Notes {
		if note.At.Line == line {
			level, isNoted = max(level, note.Level), true
		}
	}
	return level, isNoted
}

func globalConf(lines string) string { return "global_defs {;" + lines + ";};" }

// serviceConf returns a virtual server with more lines, and with more in its real server.
func serviceConf(more, inServer string) string {
	return strings.Replace(conf(inServer), "real_server", more+";real_server", 1)
}

func TestOnlyAListedKeywordIsHarmless(t *testing.T) {
	web := vrrpConf("web", "")
	for _, tt := range []struct {
		word, conf string
		want       emit.Level
	}{
		{"novelty", globalConf("novelty 1") + web, emit.Changed},
		{"novelty", globalConf("novelty 1") + conf(""), emit.Changed},
		{"novelty", vrrpConf("web", "novelty 1"), emit.Changed},
		{"novelty", "vrrp_sync_group g {; group { web }; novelty 1; };" + web, emit.Changed},
		{"novelty", "vrrp_script s {; script /bin/true; novelty 1; };" + vrrpConf("web", tracksScript), emit.Changed},
		{"novelty", "novelty 1;" + web, emit.Changed},
		{"novelty", serviceConf("novelty 1", ""), emit.Changed},
		{"novelty", conf("TCP_CHECK {; novelty 1; }"), emit.Changed},
		{"router_id", globalConf("router_id lb1") + web, emit.LeftOut},
		{"nat_mask", serviceConf("nat_mask 255.0.0.0", ""), emit.LeftOut},
		{"vrrp_garp_interval", globalConf("vrrp_garp_interval 0") + web, emit.LeftOut},
		{"vrrp_garp_interval", globalConf("vrrp_garp_interval 0.01") + web, emit.Changed},
		{"vrrp_garp_master_refresh", globalConf("vrrp_garp_master_refresh often") + web, emit.Changed},
		{"garp_group", "garp_group { garp_interval 1 };" + web, emit.Changed},
		{"vrrp_delay_after_boot", globalConf("vrrp_delay_after_boot 9") + web, emit.Changed},
		{"vrrp_startup_delay", globalConf("vrrp_startup_delay 9") + conf(""), emit.LeftOut},
		{"nftables_ipvs", globalConf("nftables_ipvs") + web + conf(""), emit.Changed},
		{"static_routes", "static_routes { 10.2.0.0/24 dev eth0 };" + conf(""), emit.Changed},
		{"bind_port", conf("TCP_CHECK {; bind_port 9; }"), emit.Changed},
		{"regex_max_offset", conf("HTTP_GET {; url {; path /; regex a; regex_max_offset 9; }; }"), emit.Changed},
		{"HTTP_GET", conf("HTTP_GET {; }"), emit.Changed},
		{"virtual_server", "virtual_server 10.0.0.1 80 {; }", emit.Changed},
	} {
		if got, isNoted := levelAt(t, tt.conf, tt.word); !isNoted || got != tt.want {
			t.Errorf("%s: has a note: %v, of level %d; want %d in\n%s", tt.word, isNoted, got, tt.want, tt.conf)
		}
	}
}

func TestEachBlockAtTheTopIsKnown(t *testing.T) {
	for _, word := range slices.Concat(others, settings) {
		for _, rest := range []string{vrrpConf("web", ""), conf("")} {
			if text := importedVRRP(t, word+";"+rest).Text(); strings.Contains(text, "unknown") {
				t.Errorf("%s:\n%s", word, text)
			}
		}
	}
}

func TestEachGlobalKeywordHasOneRow(t *testing.T) {
	all := slices.Concat(serverGlobals.words(), vrrpGlobals.words(), daemonGlobals.words())
	seen := map[string]bool{}
	for _, word := range all {
		if seen[word] {
			t.Errorf("%s is in two tables", word)
		}
		seen[word] = true
	}
}

func TestANoteOnAnUnknownSettingHasNoValue(t *testing.T) {
	p := importedVRRP(t, globalConf("smtp_password s3cret")+vrrpConf("web", "auth_pass s3cret"))
	if len(p.Notes) != 2 || strings.Contains(p.Text(), "s3cret") {
		t.Errorf("got\n%s", p.Text())
	}
}

func TestInhibitIsReportedWhereLuaVSRemovesTheServer(t *testing.T) {
	const inhibit = ";inhibit_on_failure"
	for _, tt := range []struct {
		conf    string
		differs bool
	}{
		{serviceConf(inhibit, ""), false},
		{serviceConf("persistence_timeout 60"+inhibit, ""), true},
		{serviceConf("persistence_timeout 0"+inhibit, ""), false},
		{serviceConf("persistence_granularity 255.0.0.0", inhibit), true},
		{serviceConf("persistence_timeout 60", inhibit+" off"), false},
		{serviceConf("persistence_timeout 60; sorry_server 192.168.0.9 80; sorry_server_inhibit", ""), true},
		{serviceConf("protocol UDP"+inhibit, ""), true},
		{serviceConf("protocol UDP; ops"+inhibit, ""), false},
		{serviceConf("lb_algo sh"+inhibit, ""), true},
		{serviceConf("lb_algo sh; sh-fallback"+inhibit, ""), false},
	} {
		if level, _ := levelAt(t, tt.conf, "inhibit"); (level == emit.Changed) != tt.differs {
			t.Errorf("want a note: %v, in\n%s", tt.differs, tt.conf)
		}
	}
}

func TestAnErrorCausesNoSecondLoss(t *testing.T) {
	const unread = "include /etc/hostname"
	for _, tt := range []struct{ conf, want string }{
		{"virtual_server 10.0.0.1 80 {; quorum 3;" + unread + ";}", "quorum (3)"},
		{conf("HTTP_GET {; connect_port 81;" + unread + ";}"), "connect_port (81)"},
		{unread + ";" + strings.Replace(conf("weight 7"), "10.0.0.1 80", "group web", 1), "weight (7)"},
		{vrrpConf("web", "virtual_ipaddress { 10.0.1.1 noprefixroute dev eth1 }"), `{ "10.0.1.1", interface = "eth1" }`},
	} {
		p := importedVRRP(t, tt.conf)
		if p.Complete() || !strings.Contains(codeOf(p), tt.want) {
			t.Errorf("want a decision and %s in\n%s", tt.want, p.Text())
		}
	}
}

func TestTheSNINameIsImported(t *testing.T) {
	for line, want := range map[string]string{"sni_name tls.test": `sni_name "tls.test"`, "sni_name": "enable_sni"} {
		p := importedVRRP(t, conf("SSL_GET {;"+line+"; url {; path /; }; }"))
		if !strings.Contains(codeOf(p), want) {
			t.Errorf("want %s in\n%s", want, p.Text())
		}
	}
}
