---@meta

-- Definitions for the Lua language server: the modules for the network, which are http,
-- tcp, tls, udp, dns and icmp. Their functions return a result, or nil and a reason. They
-- raise an error only for a wrong argument, or if you call them while the policy loads.

---------------------------------------------------------------------- http --

---@class http
http = {}

---@class luavs.http.options
---@field [string] luavs.unknown_field
---@field headers? table<string, string|number>
---@field query? table<string, string|number|(string|number)[]> added to the query of the URL
---@field body? string at most one of body, json and form; without a Content-Type in headers, it is detected as JSON, HTML, text or binary
---@field json? any sent as JSON, with its Content-Type
---@field form? table<string, string|number|(string|number)[]> sent as application/x-www-form-urlencoded
---@field auth? { user: string, password?: string, password_file?: string } HTTP basic authentication; cannot be used with bearer
---@field bearer? string a token for the Authorization header
---@field bearer_file? string the absolute path of a file with that token, read for each request; needs --allow-files
---@field timeout? luavs.duration for request and response together; default 5 s or most of a longer check's, at least 1 ms
---@field max_body? integer the largest response body in bytes; default 1 MiB, at most 16 MiB
---@field parallel_json? boolean res:json() lets other tasks run while it decodes a body of any size; default false
---@field verify? boolean whether the certificate must be valid; default true
---@field verify_name? boolean false verifies the CA in roots, but not the name
---@field server_name? string the name for SNI, which the certificate must be valid for; default the URL's host
---@field roots? string certificates to trust instead of the system's: PEM, or the absolute path of a file
---@field certificate? string a client certificate: PEM, or the absolute path of a file
---@field key? string the key of certificate: PEM, or the absolute path of a file
---@field min_version? "1.0"|"1.1"|"1.2"|"1.3" of TLS; default 1.2
---@field socket? string the absolute path of a Unix socket to connect to instead of the URL's host; needs --allow-socket
---@field proxy? string http://, https:// or socks5://
---@field source? string the local IP to connect from
---@field interface? string the network interface to use
---@field mark? integer the firewall mark of the packets
---@field follow? boolean whether to follow redirects, at most 10; default false

---@class luavs.http.request: luavs.http.options
---@field url string http:// or https://
---@field method? string default "GET"

---A response, whatever its status. Read-only. With status 101, the body is empty; http.stream reads what follows.
---@class luavs.http.result
---@field ok boolean the status is 200 to 299
---@field status integer
---@field url string the URL that responded, after redirects, without its password
---@field body string as it was sent, not decompressed
---@field headers table<string, string> names in lower case; a lookup ignores case; repeated ones are joined with ", "
---@field took number seconds
local result = {}

---The body decoded as json.decode does, or only the value at a path, which takes much less CPU time.
---@param path? string such as "components.db.status" or "queues[0].depth"; array indexes start at 0
---@return any value nil if the text is not valid JSON, or has nothing at the path; null is json.null
---@return string? reason
---@return "body"? cause only with a path
function result:json(path) end

---@class luavs.http.stream_options: luavs.http.options
---@field method? string default "GET"
---@field idle_timeout? luavs.duration the longest wait for a line; default 1 minute
---@field max_line? integer the longest line in bytes; default 2 MiB, at most 4 MiB

---A response that is read line by line. It is closed when it fails, when must rejects its status, or when its task ends.
---@class luavs.http.stream
---@field ok boolean the status is 200 to 299
---@field status integer
---@field headers table<string, string> names in lower case; a lookup ignores case
---@field pending boolean another line has already arrived
local stream = {}

---Waits for the next line.
---@return string? line without its end; nil at the end of the body, and after a failure
---@return string? reason
---@return luavs.cause? cause
function stream:line() end

function stream:close() end

---Sends a request, and returns once the header has arrived; timeout covers only that.
---@param url string
---@param options? luavs.http.stream_options
---@return luavs.http.stream?
---@return string? reason
---@return luavs.cause? cause
function http.stream(url, options) end

---Takes one of count slots that all policies share, to stay within a server's limit of connections.
---The slot is freed by the returned function, or when the task ends, but then not before hold has passed.
---That suits servers such as Consul, which keep counting a cancelled request.
---@param name string calls with the same name and count share their slots
---@param count integer
---@param options? { timeout?: luavs.duration, hold?: luavs.duration } timeout limits the wait for a slot
---@return fun()? free
---@return string? reason
---@return luavs.cause? cause
function http.slot(name, count, options) end

---@param request luavs.http.request
---@param options? luavs.http.options|{ method?: string, url?: string }
---@return luavs.http.result?
---@return string? reason
---@return luavs.cause? cause
function http.request(request, options) end

---@param url string
---@param options? luavs.http.options
---@return luavs.http.result?
---@return string? reason
---@return luavs.cause? cause
function http.get(url, options) end

---@param url string
---@param options? luavs.http.options
---@return luavs.http.result?
---@return string? reason
---@return luavs.cause? cause
function http.head(url, options) end

---@param url string
---@param options? luavs.http.options
---@return luavs.http.result?
---@return string? reason
---@return luavs.cause? cause
function http.post(url, options) end

---@param url string
---@param options? luavs.http.options
---@return luavs.http.result?
---@return string? reason
---@return luavs.cause? cause
function http.put(url, options) end

---@param url string
---@param options? luavs.http.options
---@return luavs.http.result?
---@return string? reason
---@return luavs.cause? cause
function http.patch(url, options) end

---@param url string
---@param options? luavs.http.options
---@return luavs.http.result?
---@return string? reason
---@return luavs.cause? cause
function http.delete(url, options) end

----------------------------------------------------------------------- tcp --

---If a name server or one address of a name is slow, tcp, tls and http also try the next. A connection can still time out
---if a name server exceeds the timeout in resolv.conf, or ignores AAAA queries.
---@class tcp
tcp = {}

---@class luavs.outgoing
---@field [string] luavs.unknown_field
---@field timeout? luavs.duration default 5 s or most of a longer check's
---@field source? string the local IP to connect from
---@field interface? string the network interface to use
---@field mark? integer the firewall mark of the packets

---@class luavs.tcp.options: luavs.outgoing
---@field proxy_protocol? "v1"|"v2" send a PROXY protocol header first

---The kind of failure. Functions of tcp and udp return it as their third result, and try accepts it.
---@alias luavs.cause "refused"|"timeout"|"unreachable"|"tls"|"protocol"|"status"|"body"|"verdict"|"local"

---@class luavs.tls.options
---@field [string] luavs.unknown_field
---@field timeout? luavs.duration default 5 s or most of a longer check's
---@field server_name? string the name for SNI, which the certificate must be valid for; default the host
---@field verify? boolean whether the certificate must be valid; default true
---@field verify_name? boolean false verifies the CA in roots, but not the name
---@field roots? string certificates to trust instead of the system's: PEM, or the absolute path of a file
---@field certificate? string a client certificate: PEM, or the absolute path of a file
---@field key? string the key of certificate: PEM, or the absolute path of a file
---@field alpn? string|string[] protocols to offer
---@field min_version? "1.0"|"1.1"|"1.2"|"1.3" default 1.2

---A connection. It closes when the task that opened it ends.
---@class luavs.connection
local connection = {}

---@param addr string "10.0.0.1:25", "[2001:db8::1]:25", "mail.example.com:25", or the absolute path of a Unix socket, which needs --allow-socket
---@param options? luavs.tcp.options
---@return luavs.connection?
---@return string? reason
---@return luavs.cause? cause
function tcp.connect(addr, options) end

---@param data string
---@param options? { timeout?: luavs.duration } default 5 s or most of a longer check's
---@return true?
---@return string? reason
---@return luavs.cause? cause
function connection:send(data, options) end

---Receives a number of bytes, a line without its end, or everything until the server closes
---the connection. After a failure, the next receive still gets the data that has arrived.
---@param amount integer|"line"|"all" 1 to 65536 bytes
---@param options? { timeout?: luavs.duration } default 5 s or most of a longer check's
---@return string?
---@return string? reason
---@return luavs.cause? cause
function connection:receive(amount, options) end

---Receives everything up to and including a text, or a match of a regular expression (RE2) with re = true.
---@param text string
---@param options? { re?: boolean, timeout?: luavs.duration, max?: integer } 5 s or most of a longer check's, 65536 bytes
---@return string?
---@return string? reason
---@return luavs.cause? cause
function connection:expect(text, options) end

---Starts TLS: right after connect if the port uses TLS from the start, or after the
---STARTTLS command of the protocol. It fails if any data is unread, and a failed handshake closes the connection.
---@param options? luavs.tls.options
---@return true?
---@return string? reason
---@return luavs.cause? cause
function connection:starttls(options) end

function connection:close() end

----------------------------------------------------------------------- tls --

---@class tls
tls = {}

---@class luavs.tls.connect: luavs.tcp.options, luavs.tls.options

---Connects with TLS. timeout applies separately to the connection and to the handshake.
---@param addr string "10.0.0.1:443"
---@param options? luavs.tls.connect
---@return luavs.connection?
---@return string? reason
---@return luavs.cause? cause
function tls.connect(addr, options) end

---The certificate that a server presents, valid or not. Read-only.
---@class luavs.tls.certificate
---@field valid boolean it is for this server name, not expired, and from a trusted authority
---@field problem? string why it is not valid
---@field names string[] the names and addresses that it is for
---@field subject string
---@field issuer string
---@field not_before number a time as os.time returns it
---@field not_after number
---@field days_left number until it expires; negative afterwards
---@field serial string hexadecimal
---@field sha256 string hexadecimal
---@field version string of TLS
---@field alpn string the protocol chosen with ALPN, or ""

---@param addr string "10.0.0.1:443"
---@param options? luavs.tls.connect without verify
---@return luavs.tls.certificate?
---@return string? reason
---@return luavs.cause? cause
function tls.inspect(addr, options) end

----------------------------------------------------------------------- udp --

---@class udp
udp = {}

---A UDP socket for one server. It closes when the task that opened it ends.
---@class luavs.socket
local socket = {}

---@param addr string "10.0.0.1:123"
---@param options? luavs.outgoing
---@return luavs.socket?
---@return string? reason
---@return luavs.cause? cause
function udp.connect(addr, options) end

---Sends one datagram.
---@param data string at most 65535 bytes
---@param options? { timeout?: luavs.duration } default 5 s or most of a longer check's
---@return true?
---@return string? reason
---@return luavs.cause? cause
function socket:send(data, options) end

---Receives one datagram from the server.
---@param options? { timeout?: luavs.duration, max?: integer } 5 s or most of a longer check's, 65535 bytes
---@return string?
---@return string? reason
---@return luavs.cause? cause
function socket:receive(options) end

function socket:close() end

----------------------------------------------------------------------- dns --

---@class dns
dns = {}

---@class luavs.dns.options
---@field [string] luavs.unknown_field
---@field type? "A"|"AAAA"|"SRV"|"TXT"|"PTR"|"MX"|"NS"|"CNAME"|"SOA" default A
---@field server? string the address of a name server; those of /etc/resolv.conf by default
---@field timeout? luavs.duration default 5 s or most of a longer check's

---An SRV, MX or SOA record. Records of other types are strings.
---@class luavs.dns.record
---@field host string
---@field port? integer SRV only
---@field priority? integer SRV only
---@field weight? integer SRV only
---@field preference? integer MX only
---@field mailbox? string SOA only
---@field serial? integer SOA only
---@field refresh? integer SOA only, in seconds
---@field retry? integer SOA only, in seconds
---@field expire? integer SOA only, in seconds
---@field minimum? integer SOA only, in seconds

---@param name string a domain name, or an IP for PTR
---@param options? luavs.dns.options
---@return (string|luavs.dns.record)[]? records whose names have no trailing dot
---@return number|string ttl how many seconds the records are valid, or 0 from /etc/hosts; without records, the reason
---@return luavs.cause? cause "status" if there is no such name or record, "protocol" for an error of the name server
function dns.lookup(name, options) end

---------------------------------------------------------------------- icmp --

---@class icmp
icmp = {}

---@class luavs.icmp.options: luavs.outgoing
---@field count? integer 1 to 100; default 1
---@field interval? luavs.duration default 200 ms
---@field size? integer bytes of data, 16 to 65000; default 56
---@field ttl? integer hops

---Times are in seconds. Read-only.
---@class luavs.icmp.result
---@field sent integer
---@field received integer
---@field loss number 0 to 1
---@field min number
---@field avg number
---@field max number

---@param addr string an IP; names are not resolved
---@param options? luavs.icmp.options
---@return luavs.icmp.result? nil if no reply arrived
---@return string? reason
---@return luavs.cause? cause
function icmp.ping(addr, options) end
