---@meta
-- Definitions for the Lua language server: the module os, which has less here than in Lua 5.1, and
-- functions of Lua 5.2.

---A list of the arguments, with their number in the field n.
---@param ... any
---@return table
function table.pack(...) end

---@param list table
---@param from? integer
---@param to? integer
function table.unpack(list, from, to) end

---@class os
os = {}

---Processor time that the process has used, in seconds.
---@return number
function os.clock() end

---The time as text, or as a table for "*t". English names, whatever the locale.
---@param format? string as for strftime; "!" first: in UTC
---@param time? number seconds since 1970; now by default
---@return string|osdate
function os.date(format, time) end

---@param later number
---@param earlier number
---@return number seconds
function os.difftime(later, earlier) end

---Seconds since 1970: now, or those of a table with year, month and day. isdst counts only in the hour that occurs
---twice, so unlike in Lua 5.1, `os.time() - os.time(os.date("!*t"))` includes daylight saving time.
---@param time? osdateparam
---@return integer
function os.time(time) end

---@class osdateparam
---@field year integer
---@field month integer
---@field day integer
---@field hour? integer 12 by default
---@field min? integer
---@field sec? integer
---@field isdst? boolean

---@class osdate: osdateparam
---@field wday integer 1 is Sunday
---@field yday integer
