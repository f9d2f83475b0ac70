package args

// Advice that several tools need.
const (
	writeEvery    = `write every = "5s", a field of a check`
	writeFall     = "write fall = 3, a field of a check"
	writeRetries  = "write fall, a field of a check, which counts the first failure too: 3 retries are fall = 4"
	writeTimeout  = `write timeout = "1s", a field of a check`
	writeInitial  = `write initial = "down", a field of a check`
	writeSlow     = `write slow_start = "30s", a field of the virtual server`
	writeUpper    = "write upper_threshold, a field of a real server"
	writeStandard = `is for policy = policy.standard { sorry_server = "192.168.0.9:80", quorum = 1 }`
	writeSNI      = `write server_name = "www.example.org" in check.https or check.tls`
	writeProgram  = `the program and its arguments come first, without names: check.exec { "program", "argument" }`
	writeMail     = `write notify.mail { to = "ops@example.org" } once in the policy`
	ofCheck       = `is a field of a check: check = check.tcp { every = "5s" }`
	ofServer      = "is a field of a real server"
	ofService     = "is a field of the virtual server"
	needless      = "LuaVS has no such setting: leave it out"
)

// misplaced are fields of LuaVS that belong in another table.
var misplaced = Keywords{
	{"every cron timeout rise fall fastinter downinter jitter initial", "", ofCheck},
	{"path url body status status_code host headers", "", `is for check.http { path = "/", status = 200, host = "www.example.org", body = "ready" }`},
	{"verify server_name roots tls ssl", "", "is for check.https"},
	{"scheduler protocol policy persistence one_packet", "", ofService},
	{"weight", "", ofServer + `, or of an item in its own braces: track = { { check.process "haproxy", weight = -20 } }`},
	{"tags", "", ofServer},
	{"ip address addr port", "", `the address comes before the table: virtual_server "10.0.0.1:80" { ... }`},
	{"ip address", "addr", `write addr = "192.168.0.9"`},
}

// common are the keywords of ldirectord, and those that many tools have.
var common = Keywords{
	{"interval checkinterval", "every", writeEvery},
	{"retries checkcount", "fall", writeFall},
	{"checktimeout negotiatetimeout", "timeout", writeTimeout},
	{"initial_state", "initial", writeInitial},
	{"check_type checktype", "check", "write check = check.tcp {}, or check.http, check.https, check.exec, check.lua"},
	{"checkport", "port", "write port, a field of a check"},
	{"uri url request", "path", `write path = "/health" in check.http`},
	{"expect receive", "status", `write status = 200 or body = "ready" in check.http`},
	{"expect", "except", "this check reads no response: use check.tcp, check.udp or check.http"},
	{"follow follow_redirects max_redirects", "redirects", "write redirects = 3"},
	{"username password token authorization", "auth", `write auth = { user = "...", password = "..." } or bearer = "..."`},
	{"h2 http2 http_version", "version", `write version = "2"`},
	{"keepalive keep_alive", "reuse", "write reuse = true"},
	{"cert client_cert client_certificate", "certificate", "write certificate and key"},
	{"latency slower_than", "max_latency", `write degraded_latency = "300ms" or max_latency = "1s"`},
	{"expires_within expiry", "warn_before", `write warn_before = "14d" or fail_before = "1d"`},
	{"command cmd args", "convention", writeProgram},
	{"dynamic", "weight_from", `write weight_from = "exit"`},
	{"fallback", "policy", writeStandard},
	{"error_page", "sorry_page", `write sorry_page = "sorry.html"`},
	{"servers server real_server real_servers real nodes", "", `real servers have no name before them: { real_server "192.168.0.1:80", real_server "192.168.0.2:80" }`},
}
