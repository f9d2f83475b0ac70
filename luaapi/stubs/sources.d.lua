---@meta
-- Definitions for the Lua language server: sources, which list servers outside the policy's text.

---@class luavs.Source

source = {}

---@class luavs.SourceFields
---@field [string] luavs.unknown_field
---@field every? luavs.duration how often the list is read, "1s" or longer
---@field timeout? luavs.duration
---@field allow_empty? boolean accept an empty list; otherwise it is invalid and the last valid list stays
---@field at_once? boolean listed servers enter rotation before their first check

---@class luavs.FileSourceFields: luavs.SourceFields
---@field path string the absolute path of a .json, .yaml, .yml or .csv file

---@class luavs.DNSSourceFields: luavs.SourceFields
---@field name string
---@field type? "A"|"AAAA"|"SRV" "A" by default
---@field port? integer for A and AAAA: the port of the servers; the virtual server's by default
---@field family? "inet"|"inet6" for SRV: which addresses of the targets to use; "inet" by default
---@field resolver? string the address of a name server; those of /etc/resolv.conf by default

---@class luavs.HTTPSourceFields: luavs.SourceFields
---@field url string
---@field headers? table<string, string>
---@field bearer? string
---@field auth? { user: string, password: string }
---@field insecure? boolean accept any certificate

---@class luavs.ScriptSourceFields: luavs.SourceFields
---@field [1] fun(): (string|table)[]?, string? returns the list, or nil and a reason

---Reads servers from a file, again whenever it changes.
---@param fields luavs.FileSourceFields
---@return luavs.Source
function source.file(fields) end

---Looks up servers in DNS.
---@param fields luavs.DNSSourceFields
---@return luavs.Source
function source.dns(fields) end

---Fetches a JSON list of servers over HTTP.
---@param fields luavs.HTTPSourceFields
---@return luavs.Source
function source.http(fields) end

---@class luavs.SerfSourceFields: luavs.SourceFields
---@field tags table<string, string> members must have all of these
---@field from string|string[] and an address in one of these networks
---@field agent? string its RPC address, on loopback
---@field auth? string its rpc_auth
---@field insecure? boolean accept a cluster without a key
---@field on? table<string, fun(ev: { name: string, payload: string })> handlers by the name of an event

---Lists the members of a serf cluster.
---@param fields luavs.SerfSourceFields
---@return luavs.Source
function source.serf(fields) end

---Calls your function for the list of servers.
---@param fields luavs.ScriptSourceFields
---@return luavs.Source
function source.lua(fields) end

---@class luavs.SourceState
---@field name string
---@field servers integer how many it lists
---@field age number seconds since the last valid list; -1 before the first
---@field problem string why the last list was not valid; "" if it was
