package keepalived

import (
	"cmp"
	"net/netip"
	"slices"
	"strconv"
	"time"

	"luavs/engine/ha/vrrp"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/importer/emit"
)

// A vrrp_instance becomes a vrrp. A line that LuaVS cannot reproduce gets a note.

const (
	defaultPriority = 100
	ownerPriority   = 255
	maxID           = 255
	maxPassword     = 8    // bytes
	maxAdvertInt    = 255  // seconds
	maxPreemptDelay = 1000 // seconds

	minEvery, maxEvery = 100 * time.Millisecond, 40 * time.Second // of vrrp
)

// An instance is a vrrp_instance, with the settings that keepalived derives from its lines.
type instance struct {
	section
	head   *entry
	global section
	notes  emit.Remarks

	device       string
	id           int
	version      int
	priority     int
	strict       bool
	startsMaster bool
	is6          bool
	addresses    []virtualAddress
	peers        []*entry
	group        *syncGroup // nil: none
	tracks       []track
}

func (in *instance) name() string { return in.head.value(1) }

// decide notes a line that needs a decision.
func (in *instance) decide(e *entry, why string) {
	in.notes.Note(e.at, emit.Impossible, "%s: %s", e.text, why)
}

func readInstance(e *entry, global section) *instance {
	in := &instance{section: sectionOf(e), head: e, global: global}
	in.device, in.id = in.line("interface").value(1), in.integer("virtual_router_id", 0, 1, maxID)
	in.strict = in.flag("strict_mode", global.flag("vrrp_strict", false))
	in.peers = in.list("unicast_peer")
	in.readAddresses()
	in.readPriority()
	in.version = in.integer("version", global.integer("vrrp_version", 2, 2, 3), 2, 3)
	if in.is6 {
		if in.line("version").value(1) == "2" && !in.strict {
			in.decide(in.line("version"), "LuaVS supports IPv6 only with VRRP version 3; first set that on all directors")
		}
		in.version = 3
	}
	if in.id == 0 || in.device == "" {
		in.decide(e, "it needs interface, and a virtual_router_id from 1 to 255")
	}
	needsAddress := in.version == 3 || in.strict
	if len(in.list("virtual_ipaddress")) == 0 && needsAddress {
		in.decide(e, "keepalived does not run it, because version 3 and strict mode need a virtual_ipaddress")
	}
	return in
}

func (in *instance) readPriority() {
	// Any other state, such as SLAVE, means BACKUP.
	in.startsMaster = in.line("state").value(1) == "MASTER"
	in.priority = in.integer("priority", defaultPriority, 1, ownerPriority)
	if in.startsMaster && !in.has("priority") {
		in.priority = ownerPriority
	}
	if in.strict || !in.has("state") {
		in.startsMaster = in.priority == ownerPriority
	}
	if in.priority == 1 {
		in.notes.Note(in.line("priority").at, emit.Changed, "priority 1: LuaVS advertises at least 2; if another director has 2, raise that first, or it will not preempt")
	}
}

// instance writes a vrrp that works beside a keepalived with the same vrrp_instance.
func (c *converter) instance(in *instance) {
	var f emit.Fields
	f.Text("interface", in.device)
	f.Number("id", in.id)
	f = slices.Concat(f, c.addressFields(in), in.transportFields(), in.protocolFields(), in.electionFields())
	f = slices.Concat(f, c.sync.fieldsOf(in), in.garpFields(), c.routingFields(in), c.trackFields(in), c.fitFields())

	c.separate()
	c.p.Open("vrrp "+emit.Quote(in.name())+" {", in.head.comment)
	c.p.Remarks(in.notes)
	fields := in.withComments(f)
	c.noteRest(in.head, in.section, instanceWords)
	for _, field := range fields {
		writeComments(c.p, field.above)
		c.p.Entry(field.code, field.comment)
	}
	writeComments(c.p, in.head.below)
	c.p.Close("")
	if c.sync.owner == in {
		c.syncDaemon(c.sync)
	}
}

// transportFields say where adverts go.
func (in *instance) transportFields() (f emit.Fields) {
	source := in.line("mcast_src_ip")
	if in.has("unicast_src_ip") {
		source = in.line("unicast_src_ip")
	}
	if len(in.peers) > 0 {
		f.Code("peers", in.unicastPeers(withoutPrefix(source.value(1))))
		return f
	}
	if in.has("unicast_fault_no_peer") {
		in.decide(in.line("unicast_fault_no_peer"), "keepalived keeps it in the fault state, because it has no peer; add peers")
	}
	if source.text != "" {
		in.notes.Note(source.at, emit.Changed, "%s: LuaVS advertises from the director's own address on %s", source.text, in.device)
	}
	word := "vrrp_mcast_group4"
	if in.is6 {
		word = "vrrp_mcast_group6"
	}
	for _, e := range []*entry{in.line("mcast_dst_ip"), in.global.line(word)} {
		if group, err := netip.ParseAddr(e.value(1)); err == nil && group.IsMulticast() {
			f.Text("multicast", group.String())
			break
		}
	}
	return f
}

func (in *instance) unicastPeers(own string) (peers emit.Fields) {
	for _, e := range in.peers {
		peers = append(peers, emit.Quote(withoutPrefix(e.value(0))))
		if i := slices.Index(e.words, "max_ttl"); i > 0 && e.value(i+1) != "255" {
			in.decide(e, "first remove max_ttl on all directors; keepalived would ignore the adverts of LuaVS, which have TTL 255")
		}
	}
	if own != "" && !slices.Contains(peers, emit.Quote(own)) {
		peers = append(peers, emit.Quote(own))
	}
	ttl := in.line("unicast_ttl").value(1)
	mayBeLower := in.is6 || ttl != ""
	if ttl != "255" && mayBeLower {
		in.decide(in.head, "first add unicast_ttl 255 on all directors; LuaVS would ignore their adverts, which have a lower hop limit")
	}
	if in.strict {
		in.decide(in.head, "keepalived 2.2 does not run it, because strict mode forbids unicast_peer; remove one of the two")
	}
	if old := in.line("old_unicast_checksum"); old.text != "" && old.value(1) != "never" && in.version == 3 && !in.is6 {
		in.decide(old, "first remove it on all directors; LuaVS would ignore their adverts")
	}
	return peers
}

// protocolFields say what adverts contain.
func (in *instance) protocolFields() (f emit.Fields) {
	every := seconds(in.number("advert_int", 1, maxAdvertInt))
	password := in.password()
	if in.version == 2 {
		f.Number("version", 2)
		f.Text("password", password)
		every = max(time.Second, every.Round(time.Second))
	} else if !in.is6 && in.flag("v3_checksum_as_v2", in.global.flag("v3_checksum_as_v2", false)) {
		f.Text("checksum", "rfc9568")
	}
	if every < minEvery || every > maxEvery {
		in.decide(in.line("advert_int"), "LuaVS advertises every 0.1 to 40 seconds; first set such an interval on all directors")
	}
	f.Duration("every", every)
	return f
}

// password returns the password that keepalived sends, if any.
func (in *instance) password() string {
	kind, secret := &entry{}, &entry{}
	for _, e := range in.list("authentication") {
		isKnownType := e.value(1) == "PASS" || e.value(1) == "AH"
		switch {
		case e.value(0) == "auth_type" && isKnownType:
			kind = e
		case e.value(0) == "auth_pass":
			secret = e
		}
	}
	password := secret.value(1)
	switch {
	case password == "":
	case in.strict || in.version == 3:
		in.notes.Note(secret.at, emit.LeftOut, "auth_pass: keepalived sends no password in strict mode or with version 3; left out")
	case kind.text == "":
		in.notes.Note(secret.at, emit.LeftOut, "auth_pass: keepalived sends no password without auth_type PASS; left out")
	case kind.value(1) == "AH":
		in.decide(kind, "LuaVS does not support this; first change all directors to PASS, or leave the address to keepalived")
	default:
		return password[:min(maxPassword, len(password))]
	}
	return ""
}

// electionFields say which director is master.
func (in *instance) electionFields() (f emit.Fields) {
	f.Number("priority", in.priority)
	if in.preempts() {
		prefer := emit.Fields{"true"}
		delay := seconds(in.number("preempt_delay", 0, maxPreemptDelay))
		if !in.startsMaster && !in.strict {
			prefer.Duration("after", delay)
		}
		f.Code("prefer", prefer.OneOrList())
	}
	if in.group != nil {
		f.Text("group", cmp.Or(in.group.head.value(1), in.group.members[0].name()))
	}
	const usualAdverts = 3
	if !in.strict && in.number("down_timer_adverts", in.global.number("vrrp_down_timer_adverts", usualAdverts, maxNumber), maxNumber) != usualAdverts {
		in.decide(in.head, "a backup takes over after 3 missed adverts, whatever down_timer_adverts says; to wait longer, raise the interval on all directors")
	}
	return f
}

func (in *instance) preempts() bool {
	preempts := true
	for _, e := range in.lines {
		word := e.value(0)
		setsPreemption := word == "preempt" || word == "nopreempt"
		if e.within == "" && setsPreemption {
			preempts, in.used[e] = word == "preempt", true
		}
	}
	return preempts || in.startsMaster || in.priority == ownerPriority // these make keepalived ignore nopreempt
}

// fitFields keeps the addresses where they are when all real servers are down, as keepalived does.
func (c *converter) fitFields() (f emit.Fields) {
	if len(c.blocks["virtual_server"]) == 0 {
		return nil
	}
	if !c.hasFit {
		c.p.Line("", "As with keepalived, a director stays eligible when its servers are down. To change that, delete fit and isolation.")
		for _, line := range []string{"isolation(false)", "local function always_fit()", "  return true", "end", ""} {
			c.p.Line(line, "")
		}
		c.hasFit = true
	}
	f.Code("fit", "always_fit")
	return f
}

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
