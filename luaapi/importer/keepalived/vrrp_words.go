package keepalived

import (
	"slices"
	"strings"

	"luavs/luaapi/importer/draft"
	"luavs/luaapi/internal/foreign"
)

// A vocabulary says what becomes of the lines of a block that no field has come from. A line that is read
// elsewhere has an empty result.
type vocabulary map[string]result

// vocabularyOf takes lists of words with the same result.
func vocabularyOf(lists map[string]result) vocabulary {
	v := vocabulary{}
	for words, made := range lists {
		for _, word := range strings.Fields(words) {
			v[word] = made
		}
	}
	return v
}

var (
	noEffect   = leftOut("it does not affect which director is master")
	neighbours = leftOut("LuaVS sends gratuitous ARP automatically when it is needed")
	noBFD      = impossible("LuaVS does not support BFD; track another check, or leave the address to keepalived")

	instanceWords = vocabularyOf(map[string]result{
		"preempt_delay down_timer_adverts v3_checksum_as_v2 mcast_dst_ip unicast_ttl old_unicast_checksum unicast_fault_no_peer": {},
		"native_ipv6 vmac_xmit_base promote_secondaries": {},

		"debug check_unicast_src skip_check_adv_addr linkbeat_use_polling kernel_rx_buf_size thread_timer_expired": noEffect,
		"lower_prio_no_advert higher_prio_send_advert":                                                             noEffect,

		"garp_master_delay garp_master_refresh garp_master_repeat garp_master_refresh_repeat": neighbours,
		"garp_lower_prio_delay garp_lower_prio_repeat garp_extra_if vmac_garp_intvl":          neighbours,

		"use_ipvlan use_vmac_addr vrf track_src_ip owner_ignore_adverts fault_init_exit_delay": impossible("LuaVS does not support this; remove it, or leave the address to keepalived"),

		"track_bfd": noBFD,
	})

	groupWords = vocabularyOf(map[string]result{"sync_group_tracking_weight global_tracking": {}, "track_bfd": noBFD})

	trackerWords = vocabularyOf(map[string]result{"weight file full_command param_match user interval timeout rise fall init_fail": {}})

	// globalWords has only those that matter. The others tune keepalived's processes and its log.
	globalWords = vocabularyOf(map[string]result{
		"vrrp_version vrrp_strict vrrp_mcast_group4 vrrp_mcast_group6 vrrp_down_timer_adverts v3_checksum_as_v2": {},
		"lvs_sync_daemon script_user enable_script_security":                                                     {},

		"startup_script shutdown_script notify_fifo vrrp_notify_fifo lvs_notify_fifo":                          {},
		"notification_email notification_email_from smtp_server smtp_alert smtp_alert_vrrp smtp_alert_checker": {},

		"vrrp_startup_delay": impossible("vrrp starts with LuaVS; delay the service instead"),

		"lvs_flush lvs_flush_on_stop lvs_flush_onstop": {note: "LuaVS keeps the IPVS table; --on-exit flush removes its services when it stops", level: draft.Changed},
		"enable_dbus enable_traps enable_snmp_vrrp enable_snmp_keepalived enable_snmp_rfc enable_snmp_rfcv2 enable_snmp_rfcv3 enable_snmp_checker": {
			note: "LuaVS has no SNMP and no D-Bus; monitor its metrics instead", level: draft.Changed,
		},
	})
)

// noteRest writes the comments of a block, and what became of the lines that were not asked for.
func (c *converter) noteRest(head *entry, s section, words vocabulary) {
	for _, e := range s.lines {
		word := e.value(0)
		made, isKnown := words[word]
		switch {
		case slices.Contains(notifyWords, word) && e.within == "": // its comments go with the script
		case isNotifyWord(word), e.within != "":
			writeComments(c.p, e.takeComments())
		case len(e.words) == 0:
			write(c.p, e, result{})
		case foreign.KeepalivedVRRPBlocks.Has(word) && len(e.words) > 1:
			c.p.Note(e.at, draft.Impossible, "%s: keepalived expects these values in braces, and misreads the lines that follow", e.text)
		case word == "script": // its check shows the comments
		case s.used[e]:
			writeComments(c.p, e.takeComments())
		case isKnown:
			write(c.p, e, made)
		case slices.ContainsFunc(s.lines, func(inner *entry) bool { return inner.within == word }):
			c.p.Note(e.at, draft.Impossible, "%s: unknown keyword; keepalived treats its } as the end of %s", e.text, head.text)
		default:
			write(c.p, e, result{note: "unknown keyword; keepalived ignores it"})
		}
	}
}

func (c *converter) globalDefs(block *entry) {
	var rest []string
	for _, e := range block.inner {
		made, matters := globalWords[e.value(0)]
		switch {
		case e.within != "":
		case e.value(0) == "lvs_timeouts":
			c.timeouts(e)
		case matters || e.note != "":
			write(c.p, e, made)
		case len(e.words) > 0:
			rest = append(rest, e.value(0))
		}
	}
	if len(rest) > 0 {
		c.p.Note(block.at, draft.LeftOut, "%s: these only tune keepalived itself; left out", strings.Join(rest, ", "))
	}
}

// timeouts writes lvs_timeouts.
func (c *converter) timeouts(e *entry) {
	var f draft.Fields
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
