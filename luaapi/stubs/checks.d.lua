---@meta
-- Definitions for the Lua language server: the checks that a LuaVS policy can declare.

---The fourth result of a role check.
---@class luavs.CheckFacts
---@field run_id? string|number a value that changes when the server restarts, such as its start time

---@class luavs.Check

---The first result of a check's function.
---@alias luavs.outcome boolean|"degraded"|"busy"|"standby"|"orphan"|"orphaned standby"|nil

---A function that evaluates the response to a check. It returns the outcome, a reason, and a weight or a cause.
---@alias luavs.HTTPFunction fun(response: luavs.http.result, rs: luavs.RealServer): luavs.outcome, string?, luavs.cause|number|string|nil, luavs.CheckFacts?
---@alias luavs.TextFunction fun(response: string, rs: luavs.RealServer): luavs.outcome, string?, luavs.cause|number|string|nil, luavs.CheckFacts?

---@class luavs.FallByCause
---@field [1]? integer for all causes that are not listed; 3 by default
---@field refused? integer
---@field timeout? integer
---@field unreachable? integer
---@field tls? integer
---@field protocol? integer
---@field status? integer
---@field header? integer
---@field body? integer
---@field exit? integer
---@field signal? integer
---@field verdict? integer

---@class luavs.CheckFields
---@field [string] luavs.unknown_field
---@field every? luavs.duration the interval between runs; "2s" by default, or timeout if that is longer
---@field cron? string a crontab schedule, instead of every
---@field timeout? luavs.duration "3s" by default, or 1.5 times every if that is shorter; over UDP and ICMP "1s", or every
---@field rise? integer passes in a row until the check is up; 2 by default
---@field fall? integer|luavs.FallByCause failures in a row until the check is down; 3 by default
---@field fastinter? luavs.duration the interval while results contradict the verdict, but not yet rise or fall times
---@field downinter? luavs.duration the interval while the check is down and keeps failing
---@field jitter? luavs.duration|string a random delay before each run, shorter than this: a duration, or a share of every such as "10%"
---@field initial? "unknown"|"up"|"down"|"fully-up"|"fully-down" the state of the check before its first result; "unknown" by default
---@field degraded_weight? integer|string the server's weight while results are degraded: 5 or "50%"; a function's own weight wins if it is lower, or if only the function finds the server degraded
---@field per_director? boolean each director runs it and decides for itself, also with share
---@field during? luavs.Window it is suspended outside this window
---@field except? luavs.Window it is suspended inside this window
---@field rules? "haproxy"|"keepalived"|"ldirectord" take the defaults of these fields from another program
---@field addr? string for checks that connect: the IP to connect to, instead of the server's
---@field port? integer for checks that connect: the port to connect to, instead of the server's
---@field via? "server"|"service" for checks over TCP: connect to the server directly, or through the virtual server as its clients do
---@field connect_timeout? luavs.duration for checks over TCP: the time to open the connection, shorter than timeout
---@field source? string for checks that connect: the local IP to connect from
---@field interface? string for checks that connect: the network interface to use
---@field mark? integer for checks that connect: the firewall mark of the packets

---The fields of checks that do not connect.
---@class luavs.LocalCheckFields: luavs.CheckFields
---@field addr? luavs.unknown_field
---@field port? luavs.unknown_field
---@field via? luavs.unknown_field
---@field connect_timeout? luavs.unknown_field
---@field source? luavs.unknown_field
---@field interface? luavs.unknown_field
---@field mark? luavs.unknown_field

---The fields of protocol checks over TCP.
---@class luavs.ProtocolCheckFields: luavs.CheckFields
---@field proxy_protocol? "v1"|"v2" send a PROXY protocol header first

---@class luavs.HTTPCheckFields
---@field [string] luavs.unknown_field
---@field [1]? luavs.HTTPFunction evaluates the whole response, once the other conditions have passed
---@field path? string "/" by default
---@field method? string "GET" by default
---@field host? string the Host header
---@field headers? table<string, string|number> of the request
---@field auth? { user: string, password?: string, password_file?: string }
---@field bearer? string a token for the Authorization header
---@field bearer_file? string the absolute path of a file with the token; needs --allow-files
---@field request_body? string
---@field version? "1.0"|"1.1"|"2"
---@field redirects? integer how many redirects to follow, on the same server only; 0 by default
---@field reuse? boolean keep the connection open for the next run
---@field proxy_protocol? "v1"|"v2" send a PROXY protocol header first
---@field through? string send the request through this HTTP proxy, such as "10.0.0.5:3128"
---@field proxy_for? string for a server that is an HTTP proxy: fetch from this host through it
---@field proxy_auth? { user: string, password?: string, password_file?: string }
---@field status? integer|string|(integer|string)[] the status codes that pass: 200, "200-299,301" or a list; 200-299 by default
---@field degraded_status? integer|string|(integer|string)[] the status codes that count as degraded
---@field response_headers? table<string, string|number|boolean|{ match: string }> by name: the value, true if it must exist, false if it must not, or a pattern
---@field body? string text that the body must contain
---@field body_match? string a regular expression (RE2) that the body must match
---@field json? table<string, string|number|boolean|{ min?: number, max?: number, match?: string, exists?: boolean }> by path, such as "db.connected"
---@field body_limit? integer how many bytes of the body are read; with a function, 1 MiB by default, and a longer body fails
---@field degraded_latency? luavs.duration a slower response counts as degraded
---@field max_latency? luavs.duration a slower response fails

---@class luavs.TLSFields
---@field [string] luavs.unknown_field
---@field server_name? string the name for SNI, which the certificate must be valid for
---@field verify? boolean whether the certificate must be valid; true by default
---@field verify_name? boolean false verifies the CA in roots, but not the name
---@field roots? string certificates to trust instead of the system's: PEM, or the absolute path of a file
---@field certificate? string a client certificate: PEM, or the absolute path of a file
---@field key? string the key of certificate: PEM, or the absolute path of a file
---@field alpn? string|string[] protocols to offer
---@field min_version? "1.0"|"1.1"|"1.2"|"1.3" "1.2" by default
---@field warn_before? luavs.duration a certificate that expires within this time counts as degraded
---@field fail_before? luavs.duration a certificate that expires within this time fails

---@class luavs.DatabaseCheckFields
---@field [string] luavs.unknown_field
---@field user? string the login; without it, a MySQL server that refuses the login passes
---@field password? string without it, a PostgreSQL server that asks for one passes
---@field password_file? string the absolute path of a file with the password; needs --allow-files
---@field database? string the database to use
---@field role? "any"|"primary"|"master"|"replica" the role that the server must have; with the other one, it is a standby
---@field max_lag? luavs.duration a replica fails if it is disconnected or further behind; a primary passes. A replica notices a silent primary only after its own timeout, and one that follows another replica stays connected
---@field query? string the value that it returns must be true, or as expect says; the server cancels it a second after the timeout
---@field column? string|integer the name or position of the column with that value
---@field expect? string|number|boolean|(string|number|boolean)[]|{ min?: number, max?: number } the values that pass, or the bounds of a number; case and surrounding spaces are ignored, and true, on, yes and 1 are equal
---@field proxy_protocol? "v1"|"v2" send a PROXY protocol header first
---@field tls? boolean log in over TLS; false by default

---@class luavs.GRPCCheckFields
---@field [string] luavs.unknown_field
---@field service? string the gRPC service to ask about; the whole server by default
---@field authority? string the :authority header
---@field headers? table<string, string|number> metadata
---@field auth? { user: string, password?: string, password_file?: string }
---@field bearer? string a token for the Authorization header
---@field bearer_file? string the absolute path of a file with the token; needs --allow-files
---@field tls? boolean false by default
---@field proxy_protocol? "v1"|"v2" send a PROXY protocol header first

check = {}

---One step of a conversation: what to send, then what to expect.
---@class luavs.Step
---@field [string] luavs.unknown_field
---@field send? string
---@field send_hex? string bytes to send, in hexadecimal digits
---@field expect? string text that the response must contain
---@field expect_match? string a regular expression (RE2) that the response must match
---@field expect_hex? string|string[] bytes that the response must contain, in hexadecimal digits, or a list of such; a dot matches any digit

---@class luavs.TCPCheckFields: luavs.CheckFields, luavs.Step
---@field [1]? luavs.TextFunction for check.tcp: evaluates the received text, up to the end of the last expect
---@field steps? luavs.Step[] several steps, instead of send and expect; with rules = "haproxy", each send discards what is unread
---@field proxy_protocol? "v1"|"v2" send a PROXY protocol header first
---@param fields? luavs.TCPCheckFields
---@return luavs.Check
function check.tcp(fields) end

---@class luavs.TLSCheckFields: luavs.TCPCheckFields, luavs.TLSFields
---@param fields? luavs.TLSCheckFields
---@return luavs.Check
function check.tls(fields) end

---@class luavs.UDPCheckFields: luavs.CheckFields, luavs.Step
---@field via? luavs.unknown_field
---@field connect_timeout? luavs.unknown_field
---@field [1]? luavs.TextFunction evaluates the datagram that the server sends
---@field reply? boolean whether the server must respond; true by default if any other field expects something of the response
---@field min_length? integer minimum bytes of the response
---@field max_length? integer maximum bytes of the response
---@param fields? luavs.UDPCheckFields
---@return luavs.Check
function check.udp(fields) end

---@class luavs.DNSCheckFields: luavs.CheckFields
---@field proxy_protocol? "v1"|"v2" send a PROXY protocol header first; it needs transport = "tcp"
---@field via? luavs.unknown_field
---@field connect_timeout? luavs.unknown_field
---@field name? string the name to look up; "." by default
---@field type? "A"|"AAAA"|"CNAME"|"MX"|"NS"|"PTR"|"SOA"|"SRV"|"TXT" "SOA" by default
---@field transport? "udp"|"tcp" "udp" by default, with a second query over TCP if the response is truncated
---@field recursion? boolean false: the server answers only from its own data
---@field edns? integer the largest response over UDP, 512 to 65535 bytes, 1232 by default; 0 turns EDNS off
---@field rcode? string|string[] the response codes that pass; "NOERROR" by default
---@field answer? string|string[] records that the response must contain, with fully qualified names; an SOA has all seven fields, with dots in its mailbox's user name escaped, and the strings of a TXT are concatenated
---@field answer_match? string a regular expression (RE2) that at least one record must match
---@field min_answers? integer the minimum number of records; by default 1 with `name` and `type`, unless `rcode` or `rules` is set
---@param fields? luavs.DNSCheckFields
---@return luavs.Check
function check.dns(fields) end

---@class luavs.ICMPCheckFields: luavs.CheckFields
---@field port? luavs.unknown_field
---@field via? luavs.unknown_field
---@field connect_timeout? luavs.unknown_field
---@field count? integer maximum requests per run, 1 to 100; 1 by default
---@field replies? integer how many replies are needed; 1 by default
---@field interval? luavs.duration the time between two requests; "200ms" by default
---@field size? integer bytes of data, 16 to 65000; 56 by default
---@field ttl? integer maximum hops of a request
---@param fields? luavs.ICMPCheckFields
---@return luavs.Check
function check.icmp(fields) end

---Tests the status, the headers, the body and the latency, in that order. The latency runs from connecting to the end of
---the final response. The check uses no cookies, compression or proxy settings from the environment.
---A redirect is followed with the same credentials and headers; a 303, or a 301 or 302 after a POST, leads to a GET.
---Header and body conditions also apply to a degraded_status, except with rules = "haproxy". With those rules, path need
---not start with "/", and the check passes once the conditions are met, even if the body is truncated or never ends.
---With reuse, a connection is kept for up to a minute, but not while the certificate is expiring.
---@param fields? luavs.CheckFields|luavs.HTTPCheckFields
---@return luavs.Check
function check.http(fields) end
---@param fields? luavs.CheckFields|luavs.HTTPCheckFields|luavs.TLSFields
---@return luavs.Check
function check.https(fields) end
---Calls the standard gRPC health service of the server.
---@param fields? luavs.CheckFields|luavs.GRPCCheckFields|luavs.TLSFields
---@return luavs.Check
function check.grpc(fields) end
---Runs a program, and passes on exit code 0. With several checks that have weight_from = "exit", their differences from the
---configured weight are summed. The convention "haproxy" also sets HAPROXY_PROXY_NAME, HAPROXY_PROXY_ADDR,
---HAPROXY_PROXY_PORT, HAPROXY_SERVER_NAME, HAPROXY_SERVER_ADDR and HAPROXY_SERVER_PORT.
---@param fields luavs.LocalCheckFields|{ [integer]: string|number, env?: table<string, string|number>, dir?: string, stdin?: string, user?: string, output_limit?: integer, convention?: "keepalived"|"ldirectord"|"haproxy", weight_from?: "exit"|"output" }
---@return luavs.Check
function check.exec(fields) end
---@class luavs.AgentCheckFields: luavs.CheckFields
---@field port integer
---@field proxy_protocol? "v1"|"v2" send a PROXY protocol header first
---@field send? string
---@field via? luavs.unknown_field
---@field connect_timeout? luavs.unknown_field

---Reads the state and weight from an agent on the server, as HAProxy's agent-check does. It needs port.
---Keywords are case-insensitive, and separated by spaces, tabs or commas. In a conflict, the last wins.
---@param fields luavs.AgentCheckFields
---@return luavs.Check
function check.agent(fields) end
---Reads a file on the director, 100 ms after it has changed. It needs path or folder. On a network file system, a change
---waits for the next run. An IPv6 address in a file's name needs brackets before a port. A number fails the check if its
---product with weight is -2147483648 or less.
---@param fields luavs.LocalCheckFields|{ want: "absent"|"present"|"number", path?: string, folder?: string, names?: string|string[], weight?: integer, reverse?: boolean }
---@return luavs.Check
function check.file(fields) end
---Counts processes on the director, by name or by a regular expression for the command line. Zombies and threads do not
---count. The kernel keeps only 15 bytes of a name, so a longer one must also be a file name in the command line.
---@param fields string|luavs.LocalCheckFields|{ [1]?: string, match?: string, min?: integer, max?: integer }
---@return luavs.Check
function check.process(fields) end
---Passes while a network interface of the director exists, is up and has a carrier.
---@param fields string|luavs.LocalCheckFields|{ [1]: string }
---@return luavs.Check
function check.interface(fields) end
---Connects to nothing, but waits for reports (`luavs report`). The server goes down when none arrives within ttl.
---A report keeps its remaining lifetime across a reload if ttl and name are unchanged, and has its full ttl after a restart.
---After a crash, the last report may be replaced by an earlier one with the same outcome and weight.
---@param fields { ttl: luavs.duration, name?: string, initial?: string }
---@return luavs.Check
function check.ttl(fields) end
---Runs a function. One that returns "standby" can add a fourth value, by which LuaVS tells a promotion from a restart:
---`return is_primary or "standby", nil, nil, { run_id = start_time }`.
---Wait for a task with wait(t): in a busy policy, a loop that polls t.done uses up the timeout only while it sleeps.
---@param fields luavs.LocalCheckFields|{ [1]: fun(rs: luavs.RealServer): luavs.outcome, string?, luavs.cause|integer|string|nil, luavs.CheckFacts? }
---@return luavs.Check
function check.lua(fields) end
---Defines a new kind of check, check.NAME {...}, with the settings that defaults names.
---@param name string
---@param defaults table<string, string|number|boolean|string[]|{ type: "secret"|"tls" }> a list of words allows these words; the first is the default
---@param probe fun(rs: luavs.RealServer, o: table): boolean?, string?, luavs.cause? o has the settings, and addr and route for tcp.connect and udp.connect
---@param mistake? fun(o: table): string|false|nil returns what is wrong with the settings, if anything
function check.define(name, defaults, probe, mistake) end
---@param fields? luavs.ProtocolCheckFields|{ user?: string, password?: string, password_file?: string, vhost?: string, tls?: "none"|"implicit", server_name?: string, verify?: boolean, verify_name?: boolean, roots?: string, certificate?: string, key?: string, min_version?: string }
---@return luavs.Check
function check.amqp(fields) end
---@param fields? luavs.ProtocolCheckFields|{ user?: string, password?: string, password_file?: string }
---@return luavs.Check
function check.ftp(fields) end
---@param fields? luavs.ProtocolCheckFields|{ user?: string, password?: string, password_file?: string, tls?: "none"|"starttls"|"implicit", server_name?: string, verify?: boolean, verify_name?: boolean, roots?: string, certificate?: string, key?: string, min_version?: string }
---@return luavs.Check
function check.imap(fields) end
---@param fields? luavs.ProtocolCheckFields|{ bind_dn?: string, password?: string, password_file?: string, tls?: "none"|"starttls"|"implicit", server_name?: string, verify?: boolean, verify_name?: boolean, roots?: string, certificate?: string, key?: string, min_version?: string }
---@return luavs.Check
function check.ldap(fields) end
---@param fields? luavs.ProtocolCheckFields
---@return luavs.Check
function check.memcached(fields) end
---Logs in to MySQL or MariaDB. Give its user no limit such as MAX_QUERIES_PER_HOUR, or the check cannot run once that is
---used up. Without user, the server logs each attempt, and the check misses that it has just reached max_connections.
---skip_name_resolve also keeps MariaDB from blocking the director, but accounts can then name hosts only by IP address.
---@param fields? luavs.CheckFields|luavs.DatabaseCheckFields|luavs.TLSFields
---@return luavs.Check
function check.mysql(fields) end
---@param fields? luavs.ProtocolCheckFields|{ group?: string }
---@return luavs.Check
function check.nntp(fields) end
---@param fields? luavs.CheckFields|{ max_stratum?: integer, max_offset?: number, proxy_protocol?: nil, connect_timeout?: nil }
---@return luavs.Check
function check.ntp(fields) end
---@param fields? luavs.ProtocolCheckFields|{ user?: string, password?: string, password_file?: string, tls?: "none"|"starttls"|"implicit", server_name?: string, verify?: boolean, verify_name?: boolean, roots?: string, certificate?: string, key?: string, min_version?: string }
---@return luavs.Check
function check.pop3(fields) end
---Logs in to PostgreSQL. To test PgBouncer alone, run SHOW VERSION in the database "pgbouncer", as one of its stats_users.
---Bounds in expect need a number, so convert an interval with extract(epoch FROM ...).
---@param fields? luavs.CheckFields|luavs.DatabaseCheckFields|luavs.TLSFields
---@return luavs.Check
function check.postgresql(fields) end
---@param fields luavs.CheckFields|{ secret?: string, secret_file?: string, user?: string, password?: string, password_file?: string, nas_identifier?: string, allow_reject?: boolean, proxy_protocol?: nil, connect_timeout?: nil }
---@return luavs.Check
function check.radius(fields) end
---@param fields? luavs.ProtocolCheckFields|{ role?: "any"|"primary"|"master"|"replica", user?: string, password?: string, password_file?: string, tls?: "none"|"implicit", server_name?: string, verify?: boolean, verify_name?: boolean, roots?: string, certificate?: string, key?: string, min_version?: string }
---@return luavs.Check
function check.redis(fields) end
---@param fields? luavs.ProtocolCheckFields|{ role?: "any"|"primary"|"replica", tls?: "none"|"implicit", server_name?: string, verify?: boolean, verify_name?: boolean, roots?: string, certificate?: string, key?: string, min_version?: string }
---@return luavs.Check
function check.patroni(fields) end
---@param fields? luavs.ProtocolCheckFields|{ uri?: string, from?: string, transport?: "udp"|"tcp", status?: string }
---@return luavs.Check
function check.sip(fields) end
---@param fields? luavs.ProtocolCheckFields|{ helo?: string, esmtp?: boolean, tls?: "none"|"starttls"|"implicit", server_name?: string, verify?: boolean, verify_name?: boolean, roots?: string, certificate?: string, key?: string, min_version?: string }
---@return luavs.Check
function check.smtp(fields) end

---Up if all of these checks are up. A plain list of checks means the same.
---@param checks luavs.Check[]
---@return luavs.Check
function check.all(checks) end
---Up if at least one of these checks is up.
---@param checks luavs.Check[]
---@return luavs.Check
function check.any(checks) end
---Up if at least this many checks are up: `check.at_least { 2, a, b, c }`.
---@param checks (integer|luavs.Check)[]
---@return luavs.Check
function check.at_least(checks) end
---Your function decides from the results: `check.combine { a, b, function(results, rs) return true end }`.
---It first runs when each check has a result, which for check.ttl is a report or its expiry. An error changes no state.
---@param checks (luavs.Check|fun(results: luavs.CheckState[], rs: luavs.RealServer): boolean|"degraded"|"busy"|"standby"|"orphan"|"orphaned standby"|nil, string?, luavs.cause|integer|string|nil)[]
---@return luavs.Check
function check.combine(checks) end
