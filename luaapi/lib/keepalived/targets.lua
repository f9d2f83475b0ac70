-- keepalived.targets: finds the addresses and firewall marks of a virtual_server, which can be those of a group.
local _, loader = ...
local parts = require "policy.parts"
local read = require "keepalived.read"
local words = require "keepalived.words"
local targets = {}

local MAX_OCTET = 255

---@alias keepalived.Target { addr?: string, fwmark?: integer, family?: string } an address, or a firewall mark

---@type table<string, string[]> the lines of each virtual_server_group
local groups = {}

---@param line string such as "10.0.0.1 80", "10.0.0.1-3 80" or "fwmark 7 inet6"
---@return keepalived.Target[]
local function of_line(line)
  local mark, family = line:match("^fwmark%s+(%d+)%s*(%w*)$")
  if family == "" then family = nil end
  if mark then return { { fwmark = tonumber(mark), family = family } } end

  local network, first, last, port = line:match("^(%d+%.%d+%.%d+%.)(%d+)%-(%d+)%s+(%d+)$")
  if not network then return { { addr = words.endpoint(line) } } end
  local range = {}
  for octet = tonumber(first), math.min(tonumber(last), MAX_OCTET) do
    range[#range + 1] = { addr = network .. octet .. ":" .. port }
  end
  return range
end

---Returns the targets of a virtual_server. The errors of a group are reported here, because an unused group may have any.
---@param where string a line, or "group NAME"
---@param at userdata the position of the virtual_server
---@return keepalived.Target[]
function targets.of(where, at)
  local name = where:match("^group%s+(%S+)$")
  if not name then return of_line(where) end

  local function reject(problem)
    loader.mistake(at, ("virtual_server %q: %s"):format(where, problem))
    return {}
  end
  local lines = groups[name]
  if not lines then return reject(("no virtual_server_group %q above it"):format(name)) end
  if type(lines) ~= "table" then
    return reject('want a group such as { "10.0.0.1 80" }, got ' .. read.show(lines))
  end

  local all = {}
  for _, line in ipairs(parts.without_nils(lines)) do
    if type(line) ~= "string" then
      return reject('want lines such as "10.0.0.1 80" in its group, got ' .. read.show(line))
    end
    for _, target in ipairs(of_line(line)) do all[#all + 1] = target end
  end
  return all
end

---@param name string
---@return fun(lines: string[])
function targets.group_block(name)
  local at = loader.caller()
  loader.expect(at, ("virtual_server_group %q has no addresses"):format(name))
  return function(lines)
    loader.use(at)
    loader.set(groups, name, lines)
  end
end

return targets
