package keepalived

import (
	"slices"
	"strconv"

	"luavs/luaapi/importer/emit"
)

// The settings of global_defs, and the other blocks at the top of a file, become code or get a note, unless keepalived
// keeps them.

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

// The keywords of global_defs in keepalived 2.0 to 2.4, by the part of keepalived that they configure.
var (
	noSNMP     = changed("LuaVS has no SNMP and no D-Bus; monitor its metrics instead")
	ownProcess = leftOut("it only tunes keepalived's own processes")
	ownBuffers = leftOut("it only sizes keepalived's own buffers")
	withFIFO   = leftOut("it applies only to a FIFO")

	// serverGlobals are about virtual servers, which always move to LuaVS.
	serverGlobals = vocabularyOf(map[string]result{
		"lvs_notify_fifo smtp_alert_checker": readElsewhere,

		"lvs_notify_fifo_script":   withFIFO,
		"checker_log_all_failures": leftOut("LuaVS logs each change with its reason"),
		"no_checker_emails":        leftOut("notify.mail reports servers, and not single checks"),

		"checker_process_name lvs_process_name checker_priority checker_no_swap checker_rt_priority": ownProcess,
		"checker_cpu_affinity checker_rlimit_rttime checker_rlimit_rtime":                            ownProcess,
		"lvs_netlink_cmd_rcv_bufs lvs_netlink_cmd_rcv_bufs_force":                                    ownBuffers,
		"lvs_netlink_monitor_rcv_bufs lvs_netlink_monitor_rcv_bufs_force":                            ownBuffers,
		"nftables_ipvs_priority nftables_ipvs_start_fwmark":                                          leftOut("it applies only to nftables_ipvs"),

		"enable_snmp_checker":                          noSNMP,
		"lvs_flush lvs_flush_on_stop lvs_flush_onstop": changed("LuaVS keeps the IPVS table; --on-exit flush removes its services when it stops"),
		"rs_init_notifies":                             changed(`LuaVS runs notify_up and notify_down when a server changes; for the state at startup, use on("start", f)`),
		"nftables_ipvs": changed("each address of a virtual_server_group becomes a virtual server, with its own persistence; " +
			"to keep them together, mark the packets in your firewall and declare a fwmark"),
	})

	// vrrpGlobals have an effect only with a vrrp_instance.
	vrrpGlobals = vocabularyOf(map[string]result{
		"vrrp_version vrrp_strict vrrp_mcast_group4 vrrp_mcast_group6 vrrp_down_timer_adverts v3_checksum_as_v2":  readElsewhere,
		"vrrp_garp_master_delay vrrp_garp_master_repeat vrrp_garp_master_refresh vrrp_garp_master_refresh_repeat": readElsewhere,
		"vrrp_garp_lower_prio_delay vrrp_garp_lower_prio_repeat vrrp_garp_extra_if vrrp_vmac_garp_intvl":          readElsewhere,
		"vrrp_notify_fifo smtp_alert_vrrp": readElsewhere,

		"vrrp_check_unicast_src vrrp_skip_check_adv_addr":        checksPeers,
		"vrrp_lower_prio_no_advert vrrp_higher_prio_send_advert": splitBrain,

		"vrrp_min_garp":                leftOut("LuaVS sends only four gratuitous ARP packets for an address by default"),
		"log_unknown_vrids":            leftOut("it only adds to keepalived's log"),
		"dynamic_interfaces":           leftOut("LuaVS always accepts interfaces that come and go"),
		"vmac_prefix vmac_addr_prefix": leftOut("it applies only to use_vmac, whose interface gets another name"),

		"vrrp_iptables vrrp_ipsets nftables nftables_priority nftables_ifindex": leftOut("it only says where the firewall rules of no_accept, strict mode and use_vmac go"),

		"vrrp_notify_fifo_script vrrp_notify_priority_changes fifo_write_vrrp_states_on_reload": withFIFO,

		"vrrp_process_name vrrp_rlimit_rttime vrrp_rlimit_rtime":                           ownProcess,
		"vrrp_netlink_cmd_rcv_bufs vrrp_netlink_cmd_rcv_bufs_force":                        ownBuffers,
		"vrrp_netlink_monitor_rcv_bufs vrrp_netlink_monitor_rcv_bufs_force":                ownBuffers,
		"process_monitor_rcv_bufs process_monitor_rcv_bufs_force":                          ownBuffers,
		"vrrp_rx_bufs_policy vrrp_rx_bufs_multiplier":                                      ownBuffers,
		"vrrp_garp_interval vrrp_gna_interval":                                             pacesNoARP,
		"enable_snmp_vrrp enable_snmp_rfc enable_snmp_rfcv2 enable_snmp_rfcv3 enable_dbus": noSNMP,

		"vrrp_priority vrrp_rt_priority vrrp_no_swap vrrp_cpu_affinity": changed("if adverts are late on a busy director, " +
			"set Nice, MemorySwapMax or CPUAffinity in the systemd unit of LuaVS"),

		"no_email_faults":           changed("notify.mail does not leave out faults"),
		"disable_local_igmp":        changed("LuaVS leaves net.ipv4.igmp_link_local_mcast_reports alone; set it to 0 in /etc/sysctl.d"),
		"vrrp_owner_ignore_adverts": changed("a master with priority 255 yields to another one with 255 and a higher address"),
		"vrrp_delay_after_boot":     changed("vrrp starts with LuaVS; delay the service at boot, or the director may become master before it hears its peer"),
		"vrrp_startup_delay":        impossible("vrrp starts with LuaVS; delay the service instead"),
	})

	// daemonGlobals are about keepalived as a whole.
	daemonGlobals = vocabularyOf(map[string]result{
		"lvs_sync_daemon lvs_timeouts script_user enable_script_security startup_script shutdown_script notify_fifo": readElsewhere,
		"notification_email notification_email_from smtp_server smtp_alert":                                          readElsewhere,

		"router_id lvs_id":                leftOut("it only names the machine in mail and SNMP"),
		"smtp_connect_timeout":            leftOut("notify.mail has its own timeout"),
		"default_interface":               leftOut("it applies only to static addresses"),
		"set_supplementary_groups":        leftOut("scripts always get the groups of their user"),
		"nftables_counters":               leftOut("it only adds counters to keepalived's firewall rules"),
		"iproute_usr_dir iproute_etc_dir": leftOut("vrrp takes routing tables by number"),
		"notify_fifo_script":              withFIFO,

		"reload_check_config include_check":    leftOut("LuaVS never applies a policy that has an error"),
		"config_save_dir tmp_config_directory": leftOut("it only says where keepalived keeps copies of its configuration"),

		"process_names process_name max_auto_priority min_auto_priority_delay":         ownProcess,
		"bfd_process_name bfd_priority bfd_no_swap bfd_rt_priority bfd_cpu_affinity":   ownProcess,
		"bfd_rlimit_rttime bfd_rlimit_rtime":                                           ownProcess,
		"snmp_socket snmp_vs_stats_update_interval snmp_rs_stats_update_interval":      noSNMP,
		"enable_traps enable_snmp_keepalived dbus_service_name dbus_no_interface_name": noSNMP,

		"data_use_instance json_version state_dump_file stats_dump_file json_dump_file": changed("LuaVS writes no dumps at a signal; read luavs status --json instead"),

		"reload_time_file reload_repeat reload_file":     changed("LuaVS reloads a policy when it changes; to choose the time, use --watch=false and luavs reload"),
		"startup_script_timeout shutdown_script_timeout": changed("the script no longer has this time limit"),

		"smtp_helo_name":    changed("notify.mail does not greet with this name; make sure that the mail server accepts its mail"),
		"umask":             changed("scripts get the umask of LuaVS; set UMask in its systemd unit"),
		"use_symlink_paths": changed("if a script is a symbolic link, --allow-exec must allow its target too"),
		"random_seed":       changed("the importer does not expand ${_RANDOM}"),
	})
)

// fileWords are the blocks and settings at the top of the file from which no code is made.
var fileWords = vocabularyOf(map[string]result{
	"instance use_pid_dir child_wait_time namespace_with_ipsets": ownProcess,
	"linkbeat_interfaces linkbeat_use_polling":                   followsLinks,

	"track_group":  leftOut("it applies only to static addresses, routes and rules"),
	"garp_group":   pacesNoARP,
	"bfd_instance": changed("LuaVS does not support BFD, so the neighbour will see this session go down"),
})
