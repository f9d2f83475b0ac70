package keepalived

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"luavs/luaapi/bind/args"
)

// A line counts only if its block knows the keyword, and then only as far as keepalived reads it.

// A grammar has the words that a block knows, and the blocks in it.
type grammar struct {
	words  map[string]bool
	blocks map[string]*grammar
}

func block(blocks map[string]*grammar, words ...[]string) *grammar {
	g := &grammar{words: map[string]bool{}, blocks: blocks}
	for _, word := range slices.Concat(words...) {
		g.words[word] = true
	}
	return g
}

func (g *grammar) knows(word string) bool { return g.words[word] || g.blocks[word] != nil }

// all returns all words of the block.
func (g *grammar) all() []string {
	words := slices.Collect(maps.Keys(g.words))
	return slices.AppendSeq(words, maps.Keys(g.blocks))
}

// grammars are those of a whole file and of blocks in it. In values, lines have no words of their own.
type grammars struct{ file, virtualServer, realServer, values *grammar }

var allGrammars = makeGrammars()

func makeGrammars() grammars {
	timing, timeout := args.KeepalivedTiming.Words(), []string{"connect_timeout"}
	connect := slices.Concat(timing, args.KeepalivedConnection.Words())
	httpBlock := block(map[string]*grammar{"url": block(nil, args.KeepalivedURL.Words())}, connect, args.KeepalivedHTTP.Words())
	checkers := map[string]*grammar{
		"HTTP_GET":   httpBlock,
		"SSL_GET":    httpBlock,
		"TCP_CHECK":  block(nil, connect),
		"SMTP_CHECK": block(map[string]*grammar{"host": block(nil, connect)}, connect, args.KeepalivedSMTP.Words()),
		"DNS_CHECK":  block(nil, connect, args.KeepalivedDNS.Words()),
		"MISC_CHECK": block(nil, timing, args.KeepalivedMisc.Words()),
		"UDP_CHECK":  block(nil, connect, args.KeepalivedUDP.Words()),
		"PING_CHECK": block(nil, connect),
		"FILE_CHECK": block(nil, []string{"track_file", "weight"}),
		"BFD_CHECK":  block(nil, []string{"name", "alpha"}),
	}
	realServer := block(checkers, timing, timeout, args.KeepalivedRealServer.Words())
	virtualServer := block(map[string]*grammar{"real_server": realServer}, timing, timeout, args.KeepalivedVirtualServer.Words())

	values := block(nil)
	file := block(map[string]*grammar{"virtual_server": virtualServer, "virtual_server_group": values})
	return grammars{file, virtualServer, realServer, values}
}

// others are blocks at the top of the file that virtual servers do not need.
var others = []string{
	"global_defs", "vrrp_instance", "vrrp_sync_group", "vrrp_script", "vrrp_track_process",
	"vrrp_track_file", "track_file", "static_ipaddress", "static_routes",
	"static_rules", "track_group", "garp_group", "linkbeat_interfaces", "SSL",
	"bfd_instance", "interface_up_down_delays",
}

// settings are words at the top of the file without a block.
var settings = []string{
	"net_namespace", "net_namespace_ipvs", "namespace_with_ipsets", "instance", "use_pid_dir",
	"linkbeat_use_polling", "child_wait_time",
}

// After some keywords, a number may be followed by other text, as in "weight 5;" or "garp_master_refresh 2.0".
// keepalived logs a warning for these, and uses the number. It ignores other keywords with such a value.
var (
	// In global_defs, some of lenientIntegers begin with vrrp_.
	lenientIntegers = slices.Concat(garpRefreshWords, garpDelayWords, garpCountWords,
		strings.Fields("weight uthreshold lthreshold quorum hysteresis rise fall down_timer_adverts retry connect_port interval timeout"))

	leadingInteger = regexp.MustCompile(`^-?\d+`)
)

// asKeepalivedReads returns the words of a line without the text that keepalived ignores after a number.
func asKeepalivedReads(words []string) []string {
	read := slices.Clone(words)
	for i := 1; i < len(words); i++ {
		// Only weight also stands inside a line, after the name of what is tracked.
		followsKeyword := i == 1 || words[i-1] == "weight"
		number := lenientNumber(words[i-1], words[i])
		if followsKeyword && number != "" {
			read[i] = number
		}
	}
	return read
}

// lenientNumber returns the number at the beginning of the value of a lenient keyword, and otherwise "".
func lenientNumber(keyword, value string) string {
	if slices.Contains(lenientIntegers, strings.TrimPrefix(keyword, "vrrp_")) {
		return leadingInteger.FindString(value)
	}
	return ""
}
