package keepalived

import (
	"slices"
	"strconv"
	"time"

	"luavs/engine/ha/vrrp"
	"luavs/luaapi/importer/emit"
)

// The keywords of an instance from which each field of garp is made. In global_defs, they begin with vrrp_.
var (
	garpRefreshWords = []string{"garp_master_refresh", "garp_extra_if", "vmac_garp_intvl"}
	garpDelayWords   = []string{"garp_master_delay", "garp_lower_prio_delay"}
	garpCountWords   = []string{"garp_master_repeat", "garp_master_refresh_repeat", "garp_lower_prio_repeat"}
)

// garpFields carry over the gratuitous ARP that the file asks for. Where keepalived has several settings for one field,
// the one counts that serves a slow or forgetful router best.
func (in *instance) garpFields() (f emit.Fields) {
	var garp emit.Fields
	if intervals := in.garpValues(garpRefreshWords); len(intervals) > 0 {
		garp.Duration("refresh", time.Duration(slices.Min(intervals))*time.Second)
	}
	if delays := in.garpValues(garpDelayWords); len(delays) > 0 {
		garp.Duration("delay", time.Duration(slices.Max(delays))*time.Second)
	}
	count := slices.Max(append(in.garpValues(garpCountWords), 1))
	if count > vrrp.MaxGARPCount {
		in.notes.Note(in.head.at, emit.Changed, "%s: LuaVS sends %d gratuitous ARP packets at a time, instead of %d", in.head.text, vrrp.MaxGARPCount, count)
	}
	if count > 1 {
		garp.Number("count", min(count, vrrp.MaxGARPCount))
	}
	if len(garp) > 0 {
		f.Code("garp", garp)
	}
	return f
}

// garpValues returns the values of some keywords, each from the instance or else from global_defs. It leaves out 0,
// which turns a setting off.
func (in *instance) garpValues(words []string) (all []int) {
	for _, word := range words {
		e := in.line(word)
		if e.text == "" {
			e = in.global.line("vrrp_" + word)
		}
		value := e.value(1)
		if value == "all" { // the interfaces of garp_extra_if; LuaVS always uses all
			value = e.value(2)
		}
		n, err := strconv.ParseUint(value, 10, 31)
		if err != nil && e.text != "" {
			in.notes.Note(e.at, emit.Changed, "%s: keepalived ignores it, because it expects an integer", e.text)
		}
		if err == nil && n > 0 {
			all = append(all, int(n))
		}
	}
	return all
}
