---@meta
-- Definitions for the Lua language server: windows.

---@class luavs.WindowFields
---@field cron string when it starts, such as "0 2 * * 0"
---@field duration luavs.duration how long it lasts, in real time even across a daylight saving change; periods that touch or overlap merge
---@field timezone? string such as "Europe/Berlin"; the director's by default
---@field name? string identifies it across reloads; its number in the policy by default
---@field maintenance? string[] names or addresses of the servers that it keeps in maintenance
---@field close? boolean closes whole virtual servers, as luavs close does
---@field services? string|string[] limits `maintenance` or `close` to these virtual servers
---@field enter? fun(w: luavs.Window) runs when it has become active
---@field leave? fun(w: luavs.Window) runs when it is no longer active

---@class luavs.Window
---@field name string
---@field active boolean whether the present time is inside it

---Declares a recurring period of time. After a restart or reload, enter or leave runs only if the window has either
---started or ended meanwhile. A handler that still runs at the next start or end is cancelled.
---@param fields luavs.WindowFields
---@return luavs.Window
function window(fields) end
