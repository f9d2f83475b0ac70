---@meta
-- Definitions for the Lua language server: alerts.

---@class luavs.AlertFields
---@field [1] fun(is_firing: boolean): boolean, string? returns whether the condition holds, and the text of the alert
---@field every? luavs.duration how often the function runs; "10s" by default
---@field after? luavs.duration how long it must return true before the alert fires; 0 by default
---@field critical? boolean makes the problem critical instead of a warning

---Declares an alert, which opens the problem `alert-firing` while a condition lasts.
---
---The name must be unique in the file, and is the `service` of messages. An alert belongs to no virtual server, so all
---notifiers of its file report it whatever their `services`, and `luavs status --nagios NAME` ignores it.
---
---Reloads and restarts keep the wait and the open alert, unless LuaVS was stopped until an hour after the wait should
---have ended. Deleting or renaming the alert resolves it. A run may take as long as `every`, or a minute if that is longer.
---
---A director that knows of no master or leader for 30 seconds runs the function too. The function cannot see the traffic
---of a `vrrp` that has a different master. With `share`, the other directors show the result and continue after a
---failover, and a master that lacks the alert resolves it.
---@param name string
---@return fun(fields: luavs.AlertFields)
function alert(name) end
