---@meta
-- Definitions for the Lua language server: the policies that come with LuaVS.

policy = {}

---@class luavs.Selector
---@field tags table<string, string|number|boolean> selects the servers that have all of these

---@class luavs.StandardPolicy
---@field [string] luavs.unknown_field
---@field quorum? integer the total weight that must be up; 1 by default
---@field hysteresis? integer the quorum is gained at quorum + hysteresis, and lost below quorum - hysteresis; 0 by default
---@field sorry_server? luavs.Member the fallback while the quorum is lost
---@field backups? luavs.Selector|(string|string[]|luavs.Selector)[] servers, in tiers, that take over before the sorry server, and before panic puts failed servers back
---@field on_down? "remove"|"zero"|"drain" what happens to a server that is down: remove it, set its weight to 0, or drain it; "remove" by default
---@field panic? string a share such as "30%": when fewer servers are up, all are used; a joining server is not counted for a minute, a roll's timeout or a drain's grace
---@field max_ejection? string checks remove at most this share of the servers
---@field minimum_up? integer at least this many servers stay in rotation, whatever the checks say

---Uses the servers that are up, with a quorum and a sorry server as keepalived has them, and Envoy's thresholds.
---@param fields? luavs.StandardPolicy
---@return luavs.Policy
function policy.standard(fields) end

---@class luavs.KeepalivedPolicy
---@field [string] luavs.unknown_field
---@field quorum? integer
---@field hysteresis? integer
---@field quorum_up? fun(ev: luavs.Event)
---@field quorum_down? fun(ev: luavs.Event)
---@field sorry_server? luavs.Member
---@field sorry_server_inhibit? boolean keep the sorry server in the IPVS table with weight 0 while it is not needed
---@field inhibit_on_failure? boolean keep a server that is down in the IPVS table with weight 0

---Decides as keepalived does, with keepalived's option names.
---@param fields? luavs.KeepalivedPolicy
---@return luavs.Policy
function policy.keepalived(fields) end

---Decides as ldirectord does, with ldirectord's option names.
---@param fields? { quiescent?: boolean, fallback?: luavs.Member }
---@return luavs.Policy
function policy.ldirectord(fields) end

---@alias luavs.Servers boolean|string[] the addresses of some real servers, or true for all

---@class luavs.UseServer
---@field [1] string the address of a real server
---@field monitor? luavs.VirtualServer the rule holds only while at_least of its servers are up
---@field at_least? integer

---@class luavs.HAProxyPolicy
---@field [string] luavs.unknown_field
---@field backups? luavs.Servers the first of them that is up serves while no other server is
---@field all_backups? boolean all backups that are up serve together
---@field first? boolean only the first declared server that is up gets clients
---@field stick? boolean one server gets all clients until it fails
---@field only_one? boolean no server gets clients while several could
---@field use_server? luavs.UseServer[] the server of the first rule that holds gets all clients
---@field non_stick? luavs.Servers servers that clients do not stick to
---@field shutdown_sessions? luavs.Servers servers that lose their connections when they are down
---@field shutdown_backup_sessions? luavs.Servers servers that cut off the backups' connections when they are up

---Selects servers, and treats their open connections, as an HAProxy backend does.
---@param fields? luavs.HAProxyPolicy
---@return luavs.Policy
function policy.haproxy(fields) end

---@alias luavs.AnyPolicy luavs.Policy|fun(vs: luavs.VirtualServer): luavs.Member[], luavs.Decision?

---@class luavs.WeightedPolicy
---@field [string] luavs.unknown_field
---@field [1] fun(rs: luavs.RealServer): number?
---@field every? luavs.duration also call the function at this interval
---@field over? luavs.AnyPolicy selects the servers; policy.standard {} by default

---Sets the weight of each server to what your function returns.
---@param fields luavs.WeightedPolicy|fun(rs: luavs.RealServer): number?
---@return luavs.Policy
function policy.weighted(fields) end

---@class luavs.CanaryPolicy
---@field [string] luavs.unknown_field
---@field share string|fun(vs: luavs.VirtualServer): string from "0%" to "100%"
---@field tag? string "canary" by default
---@field every? luavs.duration also decide at this interval; "5s" by default if share is a function
---@field over? luavs.AnyPolicy selects the servers; policy.standard {} by default

---Sends a share of the traffic to the servers that have a tag.
---@param fields luavs.CanaryPolicy
---@return luavs.Policy
function policy.canary(fields) end

---@class luavs.Remedy
---@field [string] luavs.unknown_field
---@field [1] fun(ev: luavs.Event, token?: integer) repairs a server, for example by restarting a program
---@field name? string identifies the remedy across edits of the policy, in which it must be unique
---@field per? "server"|"machine" what the limits apply to: an address with its port, which is the default, or all ports of an IP
---@field max? integer maximum runs for one server or machine within that time; 3 by default
---@field within? luavs.duration "1h" by default
---@field retry? boolean after giving up, it starts over once `within` has passed since the last run
---@field grace? luavs.duration the time to start for a server that was added or resumed; "1m" by default
---@field backoff? luavs.duration the pause after a run, doubled after each further one; "1m" by default
---@field at_once? integer for how many servers it may run at the same time; 1 by default
---@field settle? luavs.duration after this time healthy, which a passed check must confirm, the server's runs are forgotten; without it, ev.attempt starts again after a minute, but max counts all runs
---@field once? boolean true: only on the director in charge, and losing etcd cancels a run; false: on each; by default, it holds back while another is in charge
---@field only_if? fun(ev: luavs.Event): boolean is asked again while the failure lasts
---@field during? luavs.Window it is suspended outside this window
---@field except? luavs.Window it is suspended inside this window

---Makes an event handler that repairs a server, but not too often and not too many at a time.
---@param fields luavs.Remedy
---@return fun(ev: luavs.Event)
function remedy(fields) end

---@class luavs.Roll
---@field [string] luavs.unknown_field
---@field [1] fun(rs: luavs.RealServer) updates a drained server, and raises an error if that fails
---@field service luavs.VirtualServer whose servers are updated
---@field also? luavs.VirtualServer[] in which the servers with the same IP are drained too
---@field keep? integer|string healthy servers that must stay in rotation; the virtual server's keep or "50%" by default
---@field deadline? luavs.duration after which the remaining connections are cut off; "10m" by default
---@field sessions? boolean each drain also waits for the clients that persistence ties to its server
---@field timeout? luavs.duration for the drain after its deadline, and for the recovery; "5m" by default
---@field delay? luavs.duration after each server, to detect a release that crashes later; none by default
---@field unchecked? boolean accepts servers that have no health check
---@field anywhere? boolean also runs on a director that is not in charge, such as a VRRP backup
---@field steps? fun(run: table) replaces the steps that `luavs lib roll` prints

---Makes a job that updates servers one at a time, and stops at the first that fails. Your own job can also call the result.
---It skips a server that a failed `luavs roll` has left drained. If an update is interrupted, its server gets clients only
---while no other can, and the next run waits for `timeout` or a resume, and then begins with that server.
---If the job was cancelled, the server stays out until you resume it, or until `timeout` after the next reload or start.
---If you delete the job meanwhile, or while LuaVS is stopped, only `luavs resume` releases it, and that must come before you
---delete the server, or it stays drained on the other directors.
---@param fields luavs.Roll
---@return fun()
function roll(fields) end

---@class luavs.BlueGreenPolicy
---@field [string] luavs.unknown_field
---@field blue string[]|luavs.Selector addresses of real servers, or their tags
---@field green string[]|luavs.Selector
---@field active "blue"|"green"|fun(vs: luavs.VirtualServer): "blue"|"green"
---@field minimum_up? integer how many servers of a group must be up before it takes over; 1 by default
---@field fall_back? boolean use the other group while the active one has fewer than minimum_up
---@field on_down? "remove"|"zero" what happens to servers that are not in use
---@field sorry_server? luavs.Member
---@field every? luavs.duration also decide at this interval

---Two groups of servers; only the active one gets traffic.
---@param fields luavs.BlueGreenPolicy
---@return luavs.Policy
function policy.blue_green(fields) end

---@class luavs.PrimaryPolicy
---@field [string] luavs.unknown_field
---@field roles? boolean only the primary passes the check, so two servers that are up are a problem; true by default
---@field failback? boolean always use the first declared server that is up; needs roles = false
---@field standby? fun(rs: luavs.RealServer): boolean whether a server that is down is a healthy replica
---@field on_down? "remove"|"zero" what happens to servers that are not in use
---@field sorry_server? luavs.Member

---Sends all clients to exactly one server, and stays with it while it is up.
---@param fields? luavs.PrimaryPolicy
---@return luavs.Policy
function policy.primary(fields) end
