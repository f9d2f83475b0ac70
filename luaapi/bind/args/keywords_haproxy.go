package args

const (
	noQueue      = "IPVS has no queue and opens no connections: leave it out"
	writeSource  = `write servers_from = source.dns { name = "web.example.org" }`
	writeAgent   = "write check = check.agent { port = 9707 }"
	writeProxy   = `write proxy_protocol = "v1" or "v2"`
	writeBackups = `write policy = policy.standard { backups = { "192.168.0.8:80" } } in the virtual server`
)

// The keywords of haproxy.cfg, by place.
var (
	// HAProxyServerValues are the options of servers and of connect rules that take a value.
	HAProxyServerValues = Keywords{
		{"addr port", "", "is a field of a check"},
		{"inter", "every", writeEvery},
		{"rise fall fastinter downinter", "", ofCheck},
		{"init-state", "initial", writeInitial},
		{"weight", "weight", ofServer},
		{"slowstart", "slow_start", writeSlow},
		{"maxconn", "upper_threshold", "IPVS has no queue, so let the server limit its connections; upper_threshold refuses clients, and counts closed connections too"},
		{"agent-addr agent-inter agent-port agent-send", "check", writeAgent},
		{"sni check-sni verifyhost", "server_name", writeSNI},
		{"ca-file", "roots", `write roots = "/etc/ssl/ca.pem" in check.https or check.tls`},
		{"crt", "certificate", "write certificate and key"},
		{"verify", "", "is for check.https"},
		{"ssl-min-ver", "min_version", `write min_version = "1.2" in check.https or check.tls`},
		{"alpn npn check-alpn proto check-proto", "version", `write version = "2" in check.https, or alpn in check.tls`},
		{"source usesrc interface", "", "source and interface are fields of a check; servers see the address of the client"},
		{"observe error-limit on-error", "observe", "write observe = true in the virtual server"},
		{"on-marked-down on-marked-up", "policy", "write policy = policy.haproxy { shutdown_sessions = true, shutdown_backup_sessions = true }"},
		{"init-addr resolvers resolve-net resolve-opts resolve-prefer", "servers_from", writeSource},
		{"redir", "sorry_redirect", `write sorry_redirect = "https://status.example.org/"`},
		{"cookie", "persistence", `IPVS reads no cookies: write persistence = "5m" in the virtual server`},
		{"track", "check", "give this server the same check, with addr and port"},
		{"healthcheck", "check", `write check = check.http { path = "/health" }`},
		{"id guid", "name", "write name"},
		{"proxy-v2-options", "proxy_protocol", writeProxy},
		{"minconn maxqueue max-reuse pool-conn-name pool-low-conn pool-max-conn pool-purge-delay", "", noQueue},
		{"ciphers ciphersuites crl-file ssl-max-ver comment hash-key log-proto namespace socks4 tcp-ut ws", "", needless},
	}

	haproxyServerFlags = Keywords{
		{"backup allbackups", "policy", writeBackups},
		{"disabled", "weight", "write weight = 0"},
		{"send-proxy send-proxy-v2 check-send-proxy", "proxy_protocol", writeProxy},
		{"check-ssl", "check", "write check = check.tls {} or check.https {}"},
		{"agent-check", "check", writeAgent},
		{"non-stick", "policy", "is for policy = policy.haproxy { stick = true, non_stick = { ... } }"},
	}

	// HAProxyCheckOptions follow "option", and say how servers are checked.
	HAProxyCheckOptions = Keywords{
		{"httpchk", "check", `write check = check.http { path = "/health" }`},
		{"tcp-check", "check", `write check = check.tcp { send = "PING", expect = "PONG" }`},
		{"ssl-hello-chk", "check", "write check = check.tls { verify = false }"},
		{"smtpchk redis-check ldap-check", "check", "write check = check.smtp {}, check.redis {} or check.ldap {}"},
		{"mysql-check pgsql-check", "check", "write check = check.mysql {} or check.postgresql {}"},
		{"external-check", "check", `write check = check.exec { "program", "argument" }`},
	}

	haproxyDirectives = Keywords{
		{"frontend backend listen", "", `write virtual_server "10.0.0.1:80" { ... }, with the servers in it`},
		{"balance", "scheduler", `write scheduler = "wrr"`},
		{"bind", "", `the address comes before the table: virtual_server "10.0.0.1:80" { ... }`},
		{"mode", "", "IPVS works like mode tcp: leave it out"},
		{"stick stick-table", "persistence", `write persistence = "5m"`},
		{"server-template", "servers_from", writeSource},
		{"http-check", "check", `write check = check.http { path = "/health", status = 200 }`},
		{"meth", "method", `write method = "HEAD"`},
		{"hdr", "headers", `write headers = { ["X-Name"] = "value" }`},
		{"rstring", "body_match", "write body_match"},
		{"rstring", "expect_match", "write expect_match"},
		{"errorfile", "sorry_page", `write sorry_page = "sorry.html"`},
		{"redirect", "sorry_redirect", `write sorry_redirect = "https://status.example.org/"`},
		{"email-alert", "", writeMail},
	}
)

// HAProxySchedulers has the IPVS scheduler for each algorithm of the directive balance that has one.
var HAProxySchedulers = map[string]string{
	"roundrobin": "wrr",
	"static-rr":  "wrr",
	"leastconn":  "wlc",
	"random":     "twos", // HAProxy too takes the less busy of two servers
	"source":     "mh",
}
