---@meta
-- Definitions for the Lua language server: virtual addresses of several directors.

---@class luavs.VIP
---@field name string
---@field state "master"|"backup" a master has the addresses
---@field reason string why, in one line
---@field fit boolean
---@field unfit boolean like fit, it is false until the first results of the checks
---@field priority integer with the weights of tracked checks, whether or not the director is fit
---@field base_priority integer without those weights
---@field stopping boolean the daemon shuts down
local VIP = {}

---In `track`, the first result of a check decides its state, and identical checks of one file run once. Only a `check.file`
---outside a group supplies a weight of its own; with `weight = 0`, any number but 0 is a failure, as is a file that stays empty.
---
---If you delete a `vrrp` from the master's file, its `backup` handlers run for `reload_grace`, or else for one second. If you
---delete the whole file, they are cancelled.
---@class luavs.AnnounceFields
---@field [string] luavs.unknown_field
---@field interface? string
---@field lifetime? luavs.duration|false how long the addresses outlive LuaVS; at least 5 seconds, and five times `every`
---@field fit? fun(): boolean, string? whether this director should have the addresses, and if not, why
---@field track? luavs.Check|(luavs.Check|{ [1]: luavs.Check, weight?: integer, reverse?: boolean, name?: string, optional?: boolean })[] checks of the director itself; weight is only for vrrp
---@field on? { master?: fun(ev: luavs.Event), backup?: fun(ev: luavs.Event), unfit?: fun(ev: luavs.Event), fit?: fun(ev: luavs.Event) }

---Advertisements list only one family: that of `peers` or `multicast`, or else of the first address.
---@class luavs.VRRPAddress
---@field [1] string
---@field interface? string
---@field label? string such as "eth0:web"
---@field advertise? boolean false: adverts do not list it

---@class luavs.VRRPRoute
---@field [1] string the destination, or "default"
---@field via? string
---@field interface? string
---@field source? string
---@field table? integer
---@field metric? integer
---@field blackhole? boolean
---@field onlink? boolean via is on interface, although no subnet there contains it

---A rule without an IPv6 network applies to IPv4.
---@class luavs.VRRPRule
---@field from? string
---@field to? string
---@field interface? string on which packets arrive
---@field fwmark? integer
---@field table integer
---@field priority? integer

---@class luavs.VRRPGARP
---@field refresh? luavs.duration the master repeats its gratuitous ARP at this interval
---@field delay? luavs.duration the master repeats it once more, this long after a takeover
---@field count? integer packets for each address at a time, 1 to 20

---LuaVS tolerates a peer with another interval, checksum, multicast group or use of unicast, and reports it. keepalived may
---not, and then both become master.
---@class luavs.VRRPFields: luavs.AnnounceFields
---@field id integer 1 to 255
---@field addresses? string|(string|luavs.VRRPAddress)[]
---@field peers? string|string[] the directors' own addresses; by default, multicast
---@field every? luavs.duration between adverts; above 2.3 seconds, a stopped master keeps the VIPs only for their `lifetime`
---@field prefer? string|boolean|{ [1]: string|boolean, after?: luavs.duration } the director that takes the addresses back, but not from a master that serves any virtual server better
---@field sync? string the interface on which the kernels copy connections; before you reboot the master, compare `ipvsadm -Lnc` on both directors
---@field sync_id? integer the ID of the sync daemons, 0 to 255; by default `id`
---@field priority? integer only beside keepalived; backups are then silent, so a master may not notice a split brain
---@field strict_track? boolean true: no addresses while a tracked check without a weight is down, even on the last director
---@field track_link? boolean false: the director stays eligible while interface is down
---@field version? 2|3
---@field password? string only for version 2
---@field group? string those of the same group move together, and share their eligibility, tracked weights and any yield
---@field routes? luavs.VRRPRoute[] that only the master has
---@field rules? luavs.VRRPRule[] that only the master has
---@field virtual_mac? boolean also raises arp_ignore and arp_announce on interface, until the next reboot; IPv6 uses 00:00:5e:00:02:id
---@field garp? luavs.VRRPGARP more gratuitous ARP, for routers that need it
---@field multicast? string another group than 224.0.0.18 or ff02::12
---@field checksum? "keepalived"|"rfc9568" of version 3 with IPv4

---Declares addresses that one of several directors has: `vrrp "NAME" { ... }`.
---@param name string
---@return fun(fields: luavs.VRRPFields): luavs.VIP
function vrrp(name) end

---Keeps an address on lo while the director is fit: `announce "ADDRESS" { ... }`.
---@param address string
---@return fun(fields: luavs.AnnounceFields): luavs.VIP
function announce(address) end
