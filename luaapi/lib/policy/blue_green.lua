-- policy.blue_green: two groups of servers; only the active one gets traffic.
--
--   policy.blue_green {
--     blue   = { "192.168.0.1:80", "192.168.0.2:80" },
--     green  = { "192.168.0.3:80", "192.168.0.4:80" }, -- or by tags: { tags = { slot = "green" } }
--     active = "blue",                   -- or a function that returns one of the words
--     minimum_up = 2,                    -- servers that must be up before a group takes over; 1 by default
--     fall_back = true,                  -- use the other group while the active one has fewer
--     on_down = "zero",                  -- keep servers that are not in use, with weight 0
--     sorry_server = "192.168.0.9:80",   -- the fallback if neither group can be used
--   }
--
-- Both groups are checked all the time. A switch waits until the other group has minimum_up
-- servers up. Its servers are added before the old ones are removed, so clients notice
-- nothing. If active is a function, it runs at each decision, as after a job has changed a
-- stored value that it reads. For other inputs, set every = "5s", or call vs:decide().

local parts = require "policy.parts"

---@alias luavs.Colour "blue"|"green"

local OTHER_COLOUR = { blue = "green", green = "blue" }

-- Groups ----------------------------------------------------------------------------------------

---@class luavs.blue_green.Group one of the two groups at the time of a decision
---@field colour luavs.Colour
---@field contains table<string, true> by address
---@field up luavs.RealServer[] the servers that get clients if the group is used

---@param vs luavs.VirtualServer
---@param option string[]|luavs.Selector the option blue or green
---@return table<string, true>
local function addresses_of(vs, option)
  if not parts.is_selector(option) then return parts.set(option) end
  local addresses = {}
  for _, rs in ipairs(vs.servers) do
    if parts.matches(rs, option) then addresses[rs.addr] = true end
  end
  return addresses
end

---@param vs luavs.VirtualServer
---@param able luavs.RealServer[]
---@param colour luavs.Colour
---@param o luavs.BlueGreenPolicy
---@return luavs.blue_green.Group
local function group_of(vs, able, colour, o)
  local contains = addresses_of(vs, o[colour])
  local usable = parts.split(able, function(rs) return contains[rs.addr] and parts.has_weight(rs) end)
  return { colour = colour, contains = contains, up = parts.first_tier(usable) }
end

---Reports whether any server of a group is in rotation.
---@param vs luavs.VirtualServer
---@param group luavs.blue_green.Group
---@return boolean
local function is_in_rotation(vs, group)
  for _, member in ipairs(vs.members) do
    if member.weight > 0 and group.contains[member.addr] then return true end
  end
  return false
end

---Returns the colour that is in rotation, or nil if both or neither are.
---@param vs luavs.VirtualServer
---@param groups table<luavs.Colour, luavs.blue_green.Group>
---@return luavs.Colour?
local function colour_in_rotation(vs, groups)
  local is_blue = is_in_rotation(vs, groups.blue)
  local is_green = is_in_rotation(vs, groups.green)
  if is_blue == is_green then return nil end
  if is_blue then return "blue" end
  return "green"
end

---Reports whether all checks of a group have a result.
---@param vs luavs.VirtualServer
---@param group luavs.blue_green.Group
---@return boolean
local function is_checked(vs, group)
  for _, rs in ipairs(vs.servers) do
    if group.contains[rs.addr] then
      for _, c in ipairs(rs.checks) do
        if c.age < 0 then return false end
      end
    end
  end
  return true
end

-- The decision ----------------------------------------------------------------------------------

---The state behind one call of policy.blue_green. No group is in rotation after a reboot or an outage, so two colours
---are stored: the last result of the function active, and the last one that had a quorum.
---@class luavs.blue_green.Switch
---@field o luavs.BlueGreenPolicy
---@field last_active table<string, luavs.Colour> by virtual server
---@field saved_active fun(vs: luavs.VirtualServer): luavs.Colour?
---@field save_active fun(vs: luavs.VirtualServer, colour: luavs.Colour?): string?
---@field last_serving fun(vs: luavs.VirtualServer): luavs.Colour?
---@field save_serving fun(vs: luavs.VirtualServer, colour: luavs.Colour): string?
local Switch = {}
Switch.__index = Switch

---@param o luavs.BlueGreenPolicy
---@return luavs.blue_green.Switch
function Switch.new(o)
  local self = setmetatable({ o = o, last_active = {} }, Switch)
  self.saved_active, self.save_active = parts.memory("policy.blue_green")
  self.last_serving, self.save_serving = parts.memory("policy.blue_green serving")
  return self
end

---Calls the function active and remembers its result. It raises an error if either step fails.
---@param vs luavs.VirtualServer
function Switch:update_active(vs)
  local colour = self.o.active(vs)
  if colour ~= "blue" and colour ~= "green" then
    error('active: want "blue" or "green", got ' .. tostring(colour), 0)
  end
  self.last_active[tostring(vs)] = colour
  local err = self.save_active(vs, colour)
  if err then error(err, 0) end
end

---Returns the active colour. While the function fails, its last result applies, or else the group in rotation.
---@param vs luavs.VirtualServer
---@param groups table<luavs.Colour, luavs.blue_green.Group>
---@return luavs.Colour?
function Switch:active_colour(vs, groups)
  if type(self.o.active) == "string" then
    self.save_active(vs, nil) -- it would be stale when a function is used again
    return self.o.active
  end

  local key = tostring(vs)
  if not self.last_active[key] then self.last_active[key] = colour_in_rotation(vs, groups) end
  vs:attempt("the active function", function() self:update_active(vs) end)
  return self.last_active[key] or self.saved_active(vs) or self.last_serving(vs)
end

---Reports whether the active group has yet to take over. If neither group is in rotation, the last one that had a
---quorum counts, but not before the active one is checked: the faster response must not choose the group.
---@param vs luavs.VirtualServer
---@param active luavs.blue_green.Group
---@param other luavs.blue_green.Group
---@return boolean
function Switch:is_pending(vs, active, other)
  if is_in_rotation(vs, active) then return false end
  if is_in_rotation(vs, other) then return true end
  return self.last_serving(vs) == other.colour and is_checked(vs, active)
end

---Reports whether the other group must serve instead of the active one.
---@param vs luavs.VirtualServer
---@param active luavs.blue_green.Group
---@param other luavs.blue_green.Group
---@return boolean
function Switch:needs_other(vs, active, other)
  -- Servers that only count as up because of fail_open must not complete a switch.
  if vs.failing_open and not self.o.fall_back then return self:is_pending(vs, active, other) end
  if #active.up >= self.o.minimum_up then return false end
  if self.o.fall_back then return #other.up >= self.o.minimum_up or #active.up == 0 end
  return #other.up > 0 and #other.up >= #active.up and self:is_pending(vs, active, other)
end

---@param vs luavs.VirtualServer
---@return luavs.Member[]
---@return luavs.Decision
function Switch:decide(vs)
  local o = self.o
  local able = parts.able(vs)
  local groups = {
    blue = group_of(vs, able, "blue", o),
    green = group_of(vs, able, "green", o),
  }
  local colour = self:active_colour(vs, groups)
  if not colour then -- a guess could expose the wrong group
    return { o.sorry_server or nil }, { quorum = "lost", reason = "the active group is not known, so neither serves" }
  end

  local active, other = groups[colour], groups[OTHER_COLOUR[colour]]
  local chosen = active
  if self:needs_other(vs, active, other) then chosen = other end

  local decision = { quorum = "lost", keep = o.minimum_up, reason = colour .. " is the active group" }
  if #active.up > 0 and #active.up < o.minimum_up then
    decision.reason = ("%s, and has fewer than minimum_up = %d servers up"):format(decision.reason, o.minimum_up)
  end
  if #chosen.up >= o.minimum_up then
    decision.quorum = "gained"
    decision.problem = self.save_serving(vs, chosen.colour)
  end
  if chosen == other and #other.up > 0 then
    decision.problem = ("%s serves instead of %s, which has %d of the required %d servers up with a weight above 0")
      :format(other.colour, active.colour, #active.up, o.minimum_up)
  end

  local list = chosen.up
  if #list == 0 and o.sorry_server then list = { o.sorry_server } end
  parts.rest_at_zero(list, able, function(rs) return chosen.contains[rs.addr] and not parts.has_weight(rs) end)
  if o.on_down == "zero" then parts.rest_at_zero(list, vs.servers) end
  return list, decision
end

-- Validation: each function returns an error message, or nil ------------------------------------

---Records the colour of a server, which must not have one yet.
---@param colours table<string, luavs.Colour> by address
---@param addr string
---@param colour luavs.Colour
---@return string?
local function assign(colours, addr, colour)
  if colours[addr] then return colour .. ": " .. addr .. " is already in " .. colours[addr] end
  colours[addr] = colour
end

---@param vs luavs.VirtualServer
---@param colour luavs.Colour
---@param selector luavs.Selector
---@param colours table<string, luavs.Colour> receives the selected servers
---@return string?
local function validate_selector(vs, colour, selector, colours)
  local err = parts.selector_mistake(colour, selector)
  if err then return err end
  for addr in pairs(addresses_of(vs, selector)) do
    err = assign(colours, addr, colour)
    if err then return err end
  end
end

---@param vs luavs.VirtualServer
---@param colour luavs.Colour
---@param option any
---@param colours table<string, luavs.Colour> receives the servers of the group
---@return string?
local function validate_group(vs, colour, option, colours)
  if parts.is_selector(option) then return validate_selector(vs, colour, option, colours) end
  if type(option) ~= "table" or #option == 0 then
    return colour .. ': want a list of addresses of real servers, such as { "192.168.0.1:80" }'
  end
  for _, addr in ipairs(parts.without_nils(option)) do
    if type(addr) ~= "string" or not vs:find(addr) then
      return colour .. ": " .. tostring(addr) .. " is not a real server of this virtual server"
    end
    if not parts.is_address(vs, addr) then return colour .. ": want the address of " .. addr .. ", not its name" end
    local err = assign(colours, parts.address(addr), colour)
    if err then return err end
  end
end

---@param vs luavs.VirtualServer
---@param o luavs.BlueGreenPolicy
---@return string?
local function validate(vs, o)
  local colours = {}
  local err = validate_group(vs, "blue", o.blue, colours)
    or validate_group(vs, "green", o.green, colours)
  if err then return err end
  for _, rs in ipairs(vs.servers) do
    if not colours[rs.addr] then return rs.addr .. " is neither in blue nor in green, so it would never get traffic" end
  end
  if o.active ~= "blue" and o.active ~= "green" and type(o.active) ~= "function" then
    return 'active: want "blue", "green", or a function that returns one of them, got ' .. tostring(o.active)
  end
  if not parts.is_whole(o.minimum_up, 1) then
    return "minimum_up: want an integer from 1, got " .. tostring(o.minimum_up)
  end
end

---@param given luavs.BlueGreenPolicy
---@return luavs.Policy
return function(given)
  local o = options("policy.blue_green", given, {
    blue         = false,
    green        = false,
    active       = false,
    minimum_up   = 1,
    fall_back    = false,
    on_down      = { "remove", "zero" },
    sorry_server = false,
    every        = false,
  })
  local switch = Switch.new(o)
  return {
    decide = function(vs) return switch:decide(vs) end,
    check = function(vs) return validate(vs, o) end,
    adds = { o.sorry_server or nil },
    every = o.every or nil,
    early = type(o.active) == "string" and not o.fall_back, -- otherwise a missing result could select the other group
  }
end
