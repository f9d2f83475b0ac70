package keepalived

import (
	"slices"

	"luavs/luaapi/bind/args"
	"luavs/luaapi/importer/emit"
)

var (
	noEffect     = leftOut("it does not affect which director is master")
	checksPeers  = leftOut("LuaVS always verifies the sender and the addresses of an advert")
	splitBrain   = leftOut("LuaVS always ends a split brain with an advert and gratuitous ARP")
	followsLinks = leftOut("LuaVS learns the state of each link from the kernel")
	pacesNoARP   = changed("LuaVS sends gratuitous ARP without pauses; make sure that your switches do not limit its rate")
	noBFD        = impossible("LuaVS does not support BFD; track another check, or leave the address to keepalived")

	instanceWords = vocabularyOf(map[string]result{
		"preempt_delay down_timer_adverts v3_checksum_as_v2 mcast_dst_ip unicast_ttl old_unicast_checksum unicast_fault_no_peer": readElsewhere,

		"native_ipv6":          leftOut("the addresses decide the family"),
		"vmac_xmit_base":       leftOut("LuaVS always advertises from the underlying interface"),
		"promote_secondaries":  leftOut("LuaVS sets it where a VIP needs it"),
		"no_virtual_ipaddress": leftOut("vrrp needs no addresses"),
		"linkbeat_use_polling": followsLinks,

		"debug kernel_rx_buf_size":                     noEffect,
		"check_unicast_src skip_check_adv_addr":        checksPeers,
		"lower_prio_no_advert higher_prio_send_advert": splitBrain,
		"thread_timer_expired timer_expired_backup":    leftOut("a master that has been stalled always listens for another one first"),

		"use_ipvlan use_vmac_addr vrf track_src_ip owner_ignore_adverts fault_init_exit_delay": impossible("LuaVS does not support this; remove it, or leave the address to keepalived"),

		"auth_hmac": impossible("LuaVS does not support this, and a peer that keeps it becomes master too; " +
			"first remove it on all directors, or leave the address to keepalived"),
		"track_bfd": noBFD,
	})

	groupWords = vocabularyOf(map[string]result{"sync_group_tracking_weight global_tracking": readElsewhere, "track_bfd": noBFD})

	trackerWords = vocabularyOf(map[string]result{"weight file full_command param_match user interval timeout rise fall init_fail": readElsewhere})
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
		case args.KeepalivedVRRPBlocks.Has(word) && len(e.words) > 1:
			c.p.Note(e.at, emit.Impossible, "%s: keepalived expects these values in braces, and misreads the lines that follow", e.text)
		case word == "script": // its check shows the comments
		case s.used[e]:
			writeComments(c.p, e.takeComments())
		case isKnown:
			write(c.p, e, made)
		case slices.ContainsFunc(s.lines, func(inner *entry) bool { return inner.within == word }):
			c.p.Note(e.at, emit.Impossible, "%s: unknown keyword; keepalived treats its } as the end of %s", e.text, head.text)
		default:
			c.noteUnknown(e, slices.Concat(words.words(), s.askedFor()))
		}
	}
}

// noteUnknown reports a line whose keyword is not among the known ones. It leaves out the values, which may be secrets.
func (c *converter) noteUnknown(e *entry, known []string) {
	e.text = e.value(0)
	write(c.p, e, unknownWord(e.value(0), known))
}
