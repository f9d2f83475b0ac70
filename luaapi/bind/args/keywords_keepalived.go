package args

// The keywords of keepalived.conf, by block.
var (
	KeepalivedVirtualServer = Keywords{
		{"lb_algo lvs_sched", "scheduler", `write scheduler = "wrr"`},
		{"lb_kind lvs_method", "forward", `write forward = "nat", "dr" or "tunnel"`},
		{"hashed flag-1 flag-2 flag-3 sh-port sh-fallback mh-port mh-fallback", "scheduler_flags", `write scheduler_flags = { "sh-port" }`},
		{"ip_family", "family", `write family = "inet6", for a firewall mark`},
		{"protocol", "protocol", ofService},
		{"ops", "one_packet", "write one_packet = true"},
		{"persistence_timeout", "persistence", `write persistence = "5m"`},
		{"persistence_granularity", "persistence_netmask", "write persistence_netmask"},
		{"persistence_engine", "pe", `write pe = "sip"`},
		{"sorry_server quorum hysteresis sorry_server_lvs_method", "policy", writeStandard},
		{"sorry_server_inhibit", "policy", "is for policy = policy.keepalived { sorry_server_inhibit = true }"},
		{"inhibit_on_failure", "policy", `write policy = policy.standard { on_down = "zero" }`},
		{"quorum_up quorum_down", "on", "write on = { quorum_gained = f, quorum_lost = f }"},
		{"omega", "", `write on("stop", f)`},
		{"ha_suspend", "", "LuaVS checks servers on every director: leave it out"},
		{"virtualhost", "host", `write host = "www.example.org" in check.http`},
		{"smtp_alert", "", writeMail},
		{"snmp_name", "name", "write name"},
		{"weight", "weight", ofServer},
	}

	KeepalivedRealServer = Keywords{
		{"weight", "weight", ofServer},
		{"lvs_method", "forward", `write forward = "nat", "dr" or "tunnel"`},
		{"uthreshold", "upper_threshold", writeUpper},
		{"lthreshold", "lower_threshold", "write lower_threshold, a field of a real server"},
		{"inhibit_on_failure", "policy", `write policy = policy.standard { on_down = "zero" }`},
		{"notify_up notify_down", "on", "write on = { up = f, down = f } in the virtual server"},
		{"virtualhost", "host", `write host = "www.example.org" in check.http`},
		{"smtp_alert", "", writeMail},
		{"snmp_name", "name", "write name"},
	}

	// KeepalivedTiming is in virtual servers, real servers and checkers.
	KeepalivedTiming = Keywords{
		{"delay_loop", "every", writeEvery},
		{"retry", "fall", writeRetries},
		{"delay_before_retry", "fastinter", `write fastinter = "1s", a field of a check`},
		{"alpha", "initial", writeInitial},
		{"warmup", "slow_start", writeSlow},
	}

	// KeepalivedConnection is in the checkers that connect.
	KeepalivedConnection = Keywords{
		{"connect_timeout", "timeout", writeTimeout},
		{"connect_ip", "addr", "write addr, a field of a check"},
		{"connect_port", "port", "write port, a field of a check"},
		{"bindto", "source", "write source, a field of a check"},
		{"bind_if", "interface", "write interface, a field of a check"},
		{"fwmark", "mark", `write mark in a check, or virtual_server { fwmark = 7, ... }`},
		{"bind_port log_all_failures", "", needless},
	}

	KeepalivedHTTP = Keywords{
		{"nb_get_retry", "fall", writeRetries},
		{"virtualhost", "host", `write host = "www.example.org" in check.http`},
		{"http_protocol", "version", `write version = "1.0" in check.http`},
		{"enable_sni sni_name", "server_name", writeSNI},
		{"fast_recovery tls_compliant", "", needless},
	}

	KeepalivedURL = Keywords{
		{"path", "path", "is for check.http"},
		{"status_code", "status", "write status = 200 in check.http"},
		{"virtualhost", "host", `write host = "www.example.org" in check.http`},
		{"regex regex_options digest", "body_match", `write body = "ready" or body_match = "(?i)ready" in check.http`},
		{"regex_no_match", "", "add a function to check.http that fails if response.body has the text"},
		{"regex_min_offset regex_max_offset regex_stack", "", needless},
	}

	KeepalivedSMTP = Keywords{{"helo_name", "helo", "write helo in check.smtp"}}

	KeepalivedDNS = Keywords{{"type name", "", `is for check.dns { name = "example.org", type = "A" }`}}

	KeepalivedMisc = Keywords{
		{"misc_path", "convention", writeProgram},
		{"misc_timeout", "timeout", writeTimeout},
		{"misc_dynamic", "weight_from", `write weight_from = "exit"`},
		{"user", "", "is for check.exec, and for checks that log in"},
		{"log_all_failures", "", needless},
	}

	KeepalivedUDP = Keywords{
		{"payload", "send_hex", "write send_hex in check.udp"},
		{"require_reply", "reply", "write reply = true or expect_hex in check.udp"},
		{"min_reply_length max_reply_length", "min_length", "write min_length and max_length in check.udp"},
	}

	keepalivedCheckers = Keywords{
		{"TCP_CHECK HTTP_GET SSL_GET MISC_CHECK", "check", "write check = check.tcp {}, or check.http, check.https, check.exec, check.lua"},
		{"UDP_CHECK DNS_CHECK PING_CHECK", "check", "write check = check.udp {}, check.dns {} or check.icmp {}"},
		{"SMTP_CHECK FILE_CHECK", "check", "write check = check.smtp {} or check.file { ... }"},
	}

	// KeepalivedVRRPBlocks are the keywords of instances and sync groups that need braces.
	KeepalivedVRRPBlocks = Keywords{
		{"virtual_ipaddress virtual_ipaddress_excluded", "addresses", `write addresses = { "203.0.113.10" }`},
		{"virtual_routes virtual_rules", "routes", "write routes and rules"},
		{"unicast_peer", "peers", `write peers = { "203.0.113.2", "203.0.113.3" }`},
		{"authentication", "password", "write version = 2 and password"},
		{"track_script track_process track_file track_interface", "track", "write track, with check.exec, check.process, check.file or check.interface"},
		{"track_bfd", "", "LuaVS does not support BFD"},
		{"group", "group", "is a field of vrrp"},
	}

	// keepalivedHooks are the keywords of scripts, where the name of an event is wanted.
	keepalivedHooks = Keywords{
		{"notify_up notify_down", "down", `the events are "up" and "down"`},
		{"quorum_up quorum_down", "quorum_lost", `the events are "quorum_gained" and "quorum_lost"`},
		{"notify_master notify_backup notify_fault", "master", `the events are "master", "backup" and "unfit"`},
	}

	keepalivedVRRP = Keywords{
		{"virtual_router_id", "id", "write id = 51"},
		{"advert_int", "every", `write every = "1s"`},
		{"state preempt nopreempt preempt_delay", "prefer", `the master stays until it fails, unless you write prefer = true or prefer = { true, after = "1m" }`},
		{"auth_type auth_pass", "password", "write version = 2 and password"},
		{"unicast_src_ip", "peers", "list this director in peers too"},
		{"mcast_dst_ip", "multicast", "write multicast"},
		{"garp_master_refresh garp_master_delay garp_master_repeat", "garp", `write garp = { refresh = "1m", delay = "10s", count = 5 }`},
		{"use_vmac", "virtual_mac", "write virtual_mac = true"},
		{"dont_track_primary", "track_link", "write track_link = false"},
		{"lvs_sync_daemon lvs_sync_daemon_interface", "sync", `write sync = "eth0"`},
		{"notify notify_master notify_backup notify_fault notify_stop", "track", "write on = { master = f, backup = f, unfit = f }"},
	}
)
