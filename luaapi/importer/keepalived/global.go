package keepalived

import (
	"slices"
	"strconv"

	"luavs/luaapi/importer/emit"
)

// globalDefs writes what becomes of each line of global_defs. If keepalived stays, it keeps all but the settings of
// virtual servers.
func (c *converter) globalDefs(block *entry) {
	for _, e := range block.inner {
		word := e.value(0)
		ofServers, isOfServers := serverGlobals[word]
		ofVRRP, isOfVRRP := vrrpGlobals[word]
		ofDaemon, isOfDaemon := daemonGlobals[word]
		switch {
		case e.within != "":
		case len(e.words) == 0, isOfServers:
			write(c.p, e, ofServers)
		case c.keepalivedStays():
		case word == "lvs_timeouts":
			c.timeouts(e)
		case isOfDaemon:
			write(c.p, e, ofDaemon)
		case isOfVRRP && !c.vrrp:
			write(c.p, e, withoutInstance)
		case isOfVRRP && isZeroPause(e):
			write(c.p, e, leftOut("0 means no pause, as in LuaVS"))
		case isOfVRRP:
			write(c.p, e, ofVRRP)
		default:
			c.noteUnknown(e, slices.Concat(serverGlobals.words(), vrrpGlobals.words(), daemonGlobals.words()))
		}
	}
}

var withoutInstance = leftOut("the file has no vrrp_instance")

// isZeroPause reports whether a line sets the pause between gratuitous ARP packets to 0, as many published files do.
func isZeroPause(e *entry) bool {
	pause, err := strconv.ParseFloat(e.value(1), 64)
	isPause := e.value(0) == "vrrp_garp_interval" || e.value(0) == "vrrp_gna_interval"
	return isPause && err == nil && pause == 0
}

// timeouts writes lvs_timeouts.
func (c *converter) timeouts(e *entry) {
	var f emit.Fields
	for i, word := range e.words {
		isValid := isNumber(1, maxNumber)(&entry{words: []string{word, e.value(i + 1)}}).code != ""
		if isValid && slices.Contains([]string{"tcp", "tcpfin", "udp"}, word) {
			f.Code(word, e.value(i+1))
		}
	}
	c.separate()
	c.p.Line("local function set_timeouts()", e.comment)
	c.p.Line("  ipvs.timeouts "+f.String(), "")
	c.p.Line("end", "")
	c.p.Line(`on({ "start", "reload" }, set_timeouts)`, "")
}

// otherBlock writes a block or setting at the top of a file for which keepalived no longer runs.
func (c *converter) otherBlock(e *entry) {
	word := e.value(0)
	made, isListed := fileWords[word]
	switch {
	case isListed:
		write(c.p, e, made)
	case slices.Contains(staticBlocks, word):
		c.noteStatic(e)
	case c.vrrp:
		c.vrrpBlock(e)
	case trackKinds[word] != trackFile: // a FILE_CHECK may read it
		write(c.p, e, withoutInstance)
	}
}

var staticBlocks = []string{"static_ipaddress", "static_routes", "static_rules"}

// noteStatic reports addresses, routes or rules that keepalived sets on any director. Without VRRP, it can go on
// running for them alone, so they need no decision.
func (c *converter) noteStatic(e *entry) {
	level := emit.Changed
	if c.vrrp {
		level = emit.Impossible
	}
	if slices.ContainsFunc(e.inner, func(line *entry) bool { return len(line.words) > 0 }) {
		c.p.Note(e.at, level, "%s: keepalived removes these when it stops; first move them to the network configuration of the host", e.value(0))
	}
}
