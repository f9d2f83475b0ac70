---@meta

-- Definitions for the Lua language server: the module ipvs, which reads and changes
-- IPVS services and destinations directly, with ipvsadm's terms. Each call is one
-- request to the kernel. If the kernel rejects it, the call raises a Lua error.

---@class ipvs
ipvs = {}

---@class luavs.ipvs.key
---@field [string] luavs.unknown_field
---@field addr? string "10.0.0.1", or "10.0.0.1:80" with the port
---@field port? integer 0 to 65535
---@field protocol? "tcp"|"udp"|"sctp" default "tcp"
---@field fwmark? integer 1 to 4294967295, instead of addr, port and protocol
---@field family? "inet"|"inet6" only with fwmark; default "inet"

---@class luavs.ipvs.service.options: luavs.ipvs.key
---@field scheduler? string default "wlc"
---@field scheduler_flags? string|string[] "sh-fallback", "sh-port", "mh-fallback", "mh-port", "flag-1", "flag-2", "flag-3"
---@field persistence? string|number whole seconds up to 4294967; 0, the default, for none
---@field persistence_netmask? string|integer "255.255.255.0" or the length of a prefix
---@field one_packet? boolean udp only
---@field pe? string a persistence engine, such as "sip"

---Assigning a field changes the kernel immediately if the service exists there. The
---fields that identify the service cannot be assigned, and are what == compares and tostring shows.
---@class luavs.ipvs.service
---@field addr? string without the port; nil for a firewall mark
---@field port? integer
---@field protocol? "tcp"|"udp"|"sctp"
---@field fwmark? integer
---@field family "inet"|"inet6"
---@field scheduler string
---@field scheduler_flags string[]
---@field persistence number seconds
---@field persistence_netmask? string|integer a mask for IPv4, the length of a prefix for IPv6
---@field one_packet boolean
---@field pe string "" for none
---@field dests luavs.ipvs.dest[] read from the kernel each time
---@field stats luavs.ipvs.stats
local service = {}

---@class luavs.ipvs.dest.options
---@field [string] luavs.unknown_field
---@field addr string "192.168.0.1", or "192.168.0.1:80" with the port
---@field port? integer 0 to 65535
---@field weight? integer 0 to 2147483647; default 1
---@field forward? "nat"|"dr"|"tunnel"|"local" default "nat"
---@field tunnel? "ipip"|"gre"|luavs.ipvs.tunnel the encapsulation with forward = "tunnel"; default "ipip"
---@field upper_threshold? integer connections; 0, the default, for no limit
---@field lower_threshold? integer connections; 0 for three quarters of the upper

---@class luavs.ipvs.tunnel
---@field type? "ipip"|"gue"|"gre" default "ipip"
---@field port? integer only for gue, which needs it
---@field checksum? "none"|"csum"|"remcsum" default "none"

---Assigning a field changes the kernel immediately if the destination is in a service.
---The address cannot be assigned. == compares the address, the port and the service.
---@class luavs.ipvs.dest
---@field addr string without the port
---@field port integer
---@field weight integer
---@field forward "nat"|"dr"|"tunnel"|"local"
---@field tunnel? luavs.ipvs.tunnel nil unless forward is "tunnel"
---@field upper_threshold integer
---@field lower_threshold integer
---@field active_connections integer read from the kernel
---@field inactive_connections integer read from the kernel
---@field persistent_connections integer read from the kernel
---@field stats luavs.ipvs.stats read from the kernel

---Read-only counters. Rates are per second. Numbers are exact up to 2^53. They stand still while the
---sysctl run_estimation is 0.
---@class luavs.ipvs.stats
---@field connections integer
---@field in_packets integer
---@field out_packets integer
---@field in_bytes integer
---@field out_bytes integer
---@field connection_rate integer
---@field in_packet_rate integer
---@field out_packet_rate integer
---@field in_byte_rate integer
---@field out_byte_rate integer

---@class luavs.ipvs.info
---@field version string
---@field connection_table integer buckets

---In seconds.
---@class luavs.ipvs.timeouts
---@field tcp number
---@field tcpfin number
---@field udp number

---@class luavs.ipvs.daemon
---@field role "master"|"backup"
---@field interface string
---@field sync_id integer
---@field max_len integer bytes of a message
---@field group string
---@field port integer
---@field ttl integer

---@class luavs.ipvs.connection.filter
---@field protocol? "tcp"|"udp"|"sctp"
---@field client? string an address or a network
---@field virtual? string an address, with or without a port
---@field destination? string an address, with or without a port
---@field state? string such as "ESTABLISHED"
---@field service? string such as "tcp 10.0.0.1:80"
---@field templates? "with"|"without"|"only" the templates that persistence keeps per client
---@field limit? integer the maximum number to return; default 1000, at most 100000
---@field timeout? luavs.duration raises an error if the search takes longer; no limit by default

---@class luavs.ipvs.connection
---@field protocol string empty for the template of a firewall mark
---@field client string
---@field virtual string empty for the template of a firewall mark
---@field destination string
---@field state string
---@field expires number seconds
---@field template boolean
---@field fwmark integer
---@field pe string
---@field pe_data string

---Creates an object. The kernel does not change until you add it.
---@param options luavs.ipvs.service.options
---@return luavs.ipvs.service
function ipvs.service(options) end

---Creates an object. The kernel does not change until you add it.
---@param options luavs.ipvs.dest.options
---@return luavs.ipvs.dest
function ipvs.dest(options) end

---Returns all services in the kernel, sorted.
---@return luavs.ipvs.service[]
function ipvs.services() end

---Returns one service from the kernel, or nil if it does not exist. The key is such as "10.0.0.1:80",
---"udp 10.0.0.1:53", "fwmark 7 inet6" or { addr = "10.0.0.1", port = 80 }.
---@param key string|luavs.ipvs.key
---@return luavs.ipvs.service?
function ipvs.find(key) end

---Deletes all services in the kernel.
function ipvs.flush() end

---Sets the counters of all services to zero.
function ipvs.zero() end

---Collects the changes that f makes and sends them together when f returns. If f fails, none is sent.
---Objects revert if their change is not sent or is rejected. f cannot call batch, flush or zero.
---@param f fun()
function ipvs.batch(f) end

---Returns the version of IPVS in the kernel and the size of its connection table.
---@return luavs.ipvs.info
function ipvs.info() end

---Returns how long the kernel keeps idle connections. Pass a table to change some of these timeouts first.
---@param change? { tcp?: luavs.duration, tcpfin?: luavs.duration, udp?: luavs.duration }
---@return luavs.ipvs.timeouts
function ipvs.timeouts(change) end

---Returns a variable of net.ipv4.vs, such as "expire_nodest_conn". Pass a value to change it first.
---@param name string
---@param value? number|string|boolean
---@return number|string
function ipvs.sysctl(name, value) end

---Returns the running sync daemons, which copy connections between directors.
---@return luavs.ipvs.daemon[]
function ipvs.daemons() end

---Has a sync daemon run with these settings: starts it, replaces one with others, or leaves it alone.
---@param options { role: "master"|"backup", interface: string, sync_id?: integer, max_len?: integer, group?: string, port?: integer, ttl?: integer }
---@return boolean changed
function ipvs.ensure_daemon(options) end

---Starts a sync daemon. It is an error if one with this role runs already.
---@param options { role: "master"|"backup", interface: string, sync_id?: integer, max_len?: integer, group?: string, port?: integer, ttl?: integer }
function ipvs.start_daemon(options) end

---@param role "master"|"backup"
function ipvs.stop_daemon(role) end

---Returns the connections that the kernel tracks, and whether there are more than limit.
---@param filter? luavs.ipvs.connection.filter
---@return luavs.ipvs.connection[] connections
---@return boolean more
function ipvs.connections(filter) end

function service:add() end

---Sends all fields of the object to the kernel's service.
function service:update() end

---Deletes the service with its destinations.
function service:delete() end

---Sets the counters of the service and its destinations to zero.
function service:zero() end

---@param dest luavs.ipvs.dest
function service:add_dest(dest) end

---Adds several destinations in one request.
---@param list luavs.ipvs.dest[]
function service:add_dests(list) end

---Sends all fields of the object to the kernel's destination.
---@param dest luavs.ipvs.dest
function service:update_dest(dest) end

---@param dest luavs.ipvs.dest
function service:del_dest(dest) end

---Returns the destination with an address such as "192.168.0.1:80" from the kernel, or nil if
---it does not exist. You can pass a destination instead of its address.
---@param addr string|luavs.ipvs.dest
---@return luavs.ipvs.dest?
function service:find_dest(addr) end
