---@meta
-- Definitions for the Lua language server: sources, which list servers outside the policy's text.

---If a source lists an address twice, the entry that can get clients counts, then the lower tier, then the higher weight.
---@class luavs.Source

source = {}

---@class luavs.SourceFields
---@field [string] luavs.unknown_field
---@field every? luavs.duration how often the list is read, "1s" or longer
---@field timeout? luavs.duration
---@field allow_empty? boolean accept an empty list; otherwise the last servers get clients until they die
---@field at_once? boolean listed servers enter rotation before their first check

---@class luavs.ResolvingSourceFields: luavs.SourceFields
---@field family? "inet"|"inet6" which addresses of host names to use; "inet" by default
---@field resolver? string the address of a name server for host names; the system's by default

---@class luavs.ListSourceFields: luavs.ResolvingSourceFields
---@field tags? table<string, string|number|boolean>|string[] entries must have all of these tags or Prometheus labels
---@field port? integer replaces the port of every entry

---@class luavs.FileSourceFields: luavs.ListSourceFields
---@field path string the absolute path of a .json, .yaml, .yml or .csv file

---@class luavs.DNSSourceFields: luavs.SourceFields
---@field name string
---@field type? "A"|"AAAA"|"SRV" "A" by default
---@field port? integer for A and AAAA: the port of the servers; the virtual server's by default
---@field family? "inet"|"inet6" for SRV: which addresses of the targets to use; "inet" by default
---@field resolver? string the address of a name server; those of /etc/resolv.conf by default

---@class luavs.HTTPSourceFields: luavs.ListSourceFields
---@field url string
---@field headers? table<string, string|number>
---@field bearer? string
---@field bearer_file? string the absolute path of a file with the token; needs --allow-files
---@field auth? { user: string, password?: string, password_file?: string }
---@field roots? string certificates to trust instead of the system's: PEM, or the absolute path of a file
---@field certificate? string a client certificate: PEM, or the absolute path of a file
---@field key? string the key of certificate: PEM, or the absolute path of a file
---@field server_name? string the name in the certificate
---@field verify? boolean false accepts any certificate
---@field verify_name? boolean false verifies the CA in roots, but not the name
---@field min_version? "1.0"|"1.1"|"1.2"|"1.3"
---@field proxy? string http://, https:// or socks5://
---@field insecure? boolean the same as verify = false

---@class luavs.ScriptSourceFields: luavs.ResolvingSourceFields
---@field [1]? fun(): (string|table)[]?, string? returns the list, or nil and a reason
---@field watch? fun(publish: luavs.publish): any, string? keeps running and publishes each list; restarted when it returns
---@field id? string names the source, and identifies it across reloads and restarts

---Replaces the list of a source, or with nil and a reason reports a problem.
---@alias luavs.publish fun(list: (string|table)[]?, more?: string|{ allow_empty?: boolean, skipped?: string[], warning?: string, partial?: boolean, immutable?: boolean })

---Reads servers from a file, again whenever it changes. A port or weight may be quoted, an empty field counts as
---absent, and the tags [canary] mean { canary: true }.
---@param fields luavs.FileSourceFields
---@return luavs.Source
function source.file(fields) end

---Looks up servers in DNS. A response holds about 1,000 SRV or 4,000 A records; a truncated one fails the poll.
---@param fields luavs.DNSSourceFields
---@return luavs.Source
function source.dns(fields) end

---Fetches a JSON list of servers over HTTP.
---@param fields luavs.HTTPSourceFields
---@return luavs.Source
function source.http(fields) end

---@class luavs.EtcdSourceFields
---@field [string] luavs.unknown_field
---@field etcd string|string[] its members, such as "https://10.0.0.5:2379"
---@field prefix string below which each key is a server
---@field decode? fun(key: string, value: string): string|table|nil, string? returns an entry, nil, or nil and a reason; key lacks the prefix
---@field user? string
---@field password? string
---@field password_file? string the absolute path of a file with the password; needs --allow-files
---@field roots? string certificates to trust
---@field certificate? string
---@field key? string
---@field server_name? string the name in the certificate
---@field verify? boolean false accepts any certificate
---@field verify_name? boolean false verifies the CA in roots, but not the name
---@field min_version? "1.0"|"1.1"|"1.2"|"1.3"
---@field insecure? boolean accept an etcd without TLS, or without a user
---@field family? "inet"|"inet6" which addresses of host names to use; "inet" by default
---@field resolver? string the address of a name server for host names; the system's by default
---@field timeout? luavs.duration to connect and read all keys; "10s" by default
---@field allow_empty? boolean accept an empty list; otherwise the last servers get clients until they die
---@field at_once? boolean listed servers enter rotation before their first check

---Follows the keys below a prefix in etcd.
---@param fields luavs.EtcdSourceFields
---@return luavs.Source
function source.etcd(fields) end

---@class luavs.SerfSourceFields: luavs.SourceFields
---@field tags table<string, string|number> members must have all of these
---@field from string|string[] and an address in one of these networks
---@field agent? string its RPC address, on loopback
---@field auth? string its rpc_auth
---@field insecure? boolean accept a cluster without a key
---@field on? table<string, fun(ev: { name: string, payload: string })> handlers by the name of an event

---Lists the members of a serf cluster. The payload of the events pause and resume is a node's name, or "NAME IP ROLE".
---@param fields luavs.SerfSourceFields
---@return luavs.Source
function source.serf(fields) end

---@class luavs.RegistryFields
---@field [string] luavs.unknown_field
---@field token? string|fun(): string?, string? a function is called for each request
---@field bearer? string the same as a string in token
---@field min_version? "1.0"|"1.1"|"1.2"|"1.3"
---@field proxy? string http://, https:// or socks5://
---@field bearer_file? string the absolute path of a file with the token, read for each request; needs --allow-files
---@field roots? string certificates to trust instead of the system's: PEM, or the absolute path of a file
---@field certificate? string a client certificate: PEM, or the absolute path of a file
---@field key? string the key of certificate: PEM, or the absolute path of a file
---@field server_name? string the name that the certificate must be valid for; the URL's host by default
---@field verify? boolean whether the certificate must be valid; true by default
---@field verify_name? boolean false verifies the CA in roots, but not the name
---@field family? "inet"|"inet6" of the servers' addresses; "inet" by default
---@field timeout? luavs.duration for a response; "10s" by default
---@field allow_empty? boolean accept an empty list; otherwise the last servers get clients until they die
---@field at_once? boolean listed servers enter rotation before their first check

---@class luavs.ConsulSourceFields: luavs.RegistryFields
---@field service string
---@field address? string "http://127.0.0.1:8500" by default
---@field datacenter? string the agent's by default
---@field tags? string[] instances must have all of these
---@field resolver? string the name server for instances with a host name
---@field allow_filtered? boolean accept a list as complete although ACLs hide instances from the token
---@field max_watches? integer blocking queries to the agent at a time, for all sources with this value; 80 by default

---Follows the instances of a service in Consul, each at its own address or else its node's. Consul reports that
---ACLs hide instances since 1.11, and only to requests with a token.
---@param fields luavs.ConsulSourceFields
---@return luavs.Source
function source.consul(fields) end

---@class luavs.KubernetesSourceFields: luavs.RegistryFields
---@field service? string a namespace and a name, such as "default/web"
---@field port? string|integer the name of the Service's port, or its number in the pods; the only one by default
---@field protocol? "tcp"|"udp"|"sctp" of that port; "tcp" by default
---@field node_port? integer lists the Nodes with this port, instead of the pods of a service
---@field selector? string a label selector for the Nodes or EndpointSlices
---@field server? string|string[] the URL of the API; without it and kubeconfig, the pod's own account is used
---@field kubeconfig? string an absolute path; needs --allow-files
---@field context? string in the kubeconfig; its current one by default

---Follows the EndpointSlices of a Kubernetes Service, or the Nodes of a cluster.
---@param fields luavs.KubernetesSourceFields
---@return luavs.Source
function source.kubernetes(fields) end

---Calls your function for the list of servers.
---@param fields luavs.ScriptSourceFields
---@return luavs.Source
function source.lua(fields) end

---@class luavs.SourceState
---@field name string
---@field servers integer how many it lists
---@field age number seconds since the last valid list; -1 before the first
---@field problem string why the last list was not valid; "" if it was
