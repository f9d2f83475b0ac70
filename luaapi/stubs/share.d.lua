---@meta
-- Definitions for the Lua language server: directors that share checks, orders and jobs.

---@class luavs.Vote
---@field director string
---@field state "up"|"down"|"unknown" unknown: it has not voted
---@field reason string

---@class luavs.Votes
---@field [integer] luavs.Vote
---@field up integer
---@field down integer
---@field unknown integer

---Directors vote together on a check whose settings, TLS files, Lua code and server's tags are the same. External programs,
---data read at run time and `rules = "haproxy"` are not compared; set `per_director` to keep such checks apart. If a check
---suggests weights, the median of the observers that won the vote applies.
---
---The stored values of a deleted policy remain in etcd under `values/`.
---@class luavs.ShareFields
---@field [string] luavs.unknown_field
---@field peers? string[] all directors, such as "10.0.0.2", which then share commands without etcd
---@field secret_file? string with peers: the absolute path of a file with 32 or more random bytes of text, in which white space is ignored
---@field etcd? string|string[] its members, such as "https://10.0.0.5:2379"
---@field observers? integer how many directors run each check
---@field down_if? integer how many of them take a server down
---@field rule? fun(votes: luavs.Votes): "up"|"down"|nil in place of down_if, which applies for ten seconds if the function fails or runs for a second
---@field lease? luavs.duration after which a silent director is given up
---@field prefix? string of all keys
---@field user? string
---@field password? string
---@field password_file? string the absolute path of a file with the password; needs --allow-files
---@field server_name? string the name in the certificate
---@field verify? boolean false accepts any certificate
---@field verify_name? boolean false verifies the CA in roots, but not the name
---@field roots? string certificates to trust
---@field certificate? string
---@field key? string
---@field min_version? "1.0"|"1.1"|"1.2"|"1.3"
---@field insecure? boolean accept an etcd without TLS, or without a user

---Shares the checks, orders and stored values of all policies with other directors.
---@param fields luavs.ShareFields
function share(fields) end

leader = {}

---Runs a function on one of the directors. While the policy loads, it declares one that each new leader starts.
---It needs etcd, and raises an error with `share { peers }`, because two directors have no quorum and both would lead in a partition.
---A remedy that calls it needs `once = false`, because the director in charge may not be the leader for that name.
---@param name string
---@param f fun(token: integer): ...
---@return boolean ran
---@return any ... the results of f, or why it has not run
function leader.run(name, f) end
