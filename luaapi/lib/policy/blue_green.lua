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
-- nothing. If active is a function, it runs at each decision: set every = "5s" for an
-- interval, or call vs:decide() to switch immediately.

local parts = require "policy.parts"

-- Returns a set with the addresses of a group, which is a list of them or a selector.
local function addresses(vs, group)
  if not parts.is_selector(group) then return parts.set(group) end
  local set = {}
  for _, rs in ipairs(vs.servers) do set[rs.addr] = parts.matches(rs, group) or nil end
  return set
end

local function selector_mistake(vs, name, selector, taken)
  local wrong = parts.selector_mistake(name, selector)
  if wrong then return wrong end
  for addr in pairs(addresses(vs, selector)) do
    if taken[addr] then return name .. ": " .. addr .. " is already in " .. taken[addr] end
    taken[addr] = name
  end
end

local function group_mistake(vs, name, list, taken)
  if parts.is_selector(list) then return selector_mistake(vs, name, list, taken) end
  if type(list) ~= "table" or #list == 0 then
    return name .. ': want a list of addresses of real servers, such as { "192.168.0.1:80" }'
  end
  for _, addr in ipairs(list) do
    if type(addr) ~= "string" or not vs:find(addr) then
      return name .. ": " .. tostring(addr) .. " is not a real server of this virtual server"
    end
    if not parts.is_address(vs, addr) then return name .. ": want the address of " .. addr .. ", not its name" end
    if taken[addr] then return name .. ": " .. addr .. " is already in " .. taken[addr] end
    taken[addr] = name
  end
end

local function mistake(vs, o)
  local taken = {}
  local wrong = group_mistake(vs, "blue", o.blue, taken) or group_mistake(vs, "green", o.green, taken)
  if wrong then return wrong end
  for _, rs in ipairs(vs.servers) do
    if not taken[rs.addr] then return rs.addr .. " is neither in blue nor in green, so it would never get traffic" end
  end
  if o.active ~= "blue" and o.active ~= "green" and type(o.active) ~= "function" then
    return 'active: want "blue", "green", or a function that returns one of them, got ' .. tostring(o.active)
  end
  if not parts.is_whole(o.minimum_up, 1) then
    return "minimum_up: want an integer from 1, got " .. tostring(o.minimum_up)
  end
end

-- Reports whether any server of a set is in rotation.
local function is_in_rotation(vs, set)
  for _, m in ipairs(vs.members) do
    if m.weight > 0 and set[m.addr] then return true end
  end
  return false
end

-- Reports whether all checks of the servers in a set have a result.
local function is_checked(vs, set)
  for _, rs in ipairs(vs.servers) do
    for _, c in ipairs(set[rs.addr] and rs.checks or {}) do
      if c.age < 0 then return false end
    end
  end
  return true
end

return function(given)
  local o = options("policy.blue_green", given, {
    blue = false, green = false, active = false, minimum_up = 1,
    fall_back = false, on_down = { "remove", "zero" }, sorry_server = false, every = false,
  })

  local function ask(vs)
    local colour = o.active(vs)
    if colour ~= "blue" and colour ~= "green" then error('active: want "blue" or "green", got ' .. tostring(colour), 0) end
    return colour
  end

  -- While the function fails, its last result applies, or else the group that is in rotation.
  -- No group is in rotation after a reboot or an outage, so the result is also stored, as is
  -- the last group that had a quorum.
  local last_active = {} -- by virtual server
  local saved_active, save_active = parts.memory("policy.blue_green")
  local last_serving, save_serving = parts.memory("policy.blue_green serving")
  local function active(vs, group)
    local key = tostring(vs)
    if type(o.active) == "string" then
      save_active(vs, nil) -- it would be stale when a function is used again
      return o.active
    end
    local blue, green = is_in_rotation(vs, group.blue), is_in_rotation(vs, group.green)
    if not last_active[key] and blue ~= green then last_active[key] = blue and "blue" or "green" end
    vs:attempt("the active function", function()
      local colour = ask(vs)
      last_active[key] = colour
      local unsaved = save_active(vs, colour)
      if unsaved then error(unsaved, 0) end
    end)
    return last_active[key] or saved_active(vs) or last_serving(vs)
  end

  -- Reports whether the wanted group has yet to take over. If neither group is in rotation, the last one that
  -- had a quorum counts, but not before the wanted one is checked: the faster response must not choose the group.
  local function is_switching(vs, group, want, other)
    if is_in_rotation(vs, group[want]) then return false end
    return is_in_rotation(vs, group[other]) or last_serving(vs) == other and is_checked(vs, group[want])
  end

  -- Returns the group to use. The other group is used while a switch waits, or with fall_back.
  local function chosen(vs, group, up, want, other)
    if #up[want] >= o.minimum_up then return want end
    if #up[other] >= o.minimum_up and (o.fall_back or is_switching(vs, group, want, other)) then return other end
    if #up[want] == 0 and o.fall_back then return other end
    return want
  end

  local function decide(vs)
    local group = { blue = addresses(vs, o.blue), green = addresses(vs, o.green) }
    local able, up = parts.able(vs), {}
    for colour, set in pairs(group) do
      local serving = parts.split(able, function(rs) return set[rs.addr] and parts.has_weight(rs) end)
      up[colour] = parts.first_tier(serving)
    end
    local want = active(vs, group)
    if not want then return { o.sorry_server or nil }, { quorum = "lost" } end -- a guess could expose the wrong group
    local colour = chosen(vs, group, up, want, want == "blue" and "green" or "blue")
    local list = up[colour]
    local quorum = #list >= o.minimum_up and "gained" or "lost"
    local problem = quorum == "gained" and save_serving(vs, colour) or nil
    if colour ~= want and #list > 0 then
      problem = ("%s serves instead of %s, which has %d of the required %d servers up with a weight above 0")
        :format(colour, want, #up[want], o.minimum_up)
    end
    if #list == 0 and o.sorry_server then list = { o.sorry_server } end
    parts.rest_at_zero(list, able, function(rs) return group[colour][rs.addr] and not parts.has_weight(rs) end)
    if o.on_down == "zero" then parts.rest_at_zero(list, vs.servers) end
    return list, { quorum = quorum, problem = problem, keep = o.minimum_up }
  end

  return {
    decide = decide,
    every = o.every or nil,
    early = type(o.active) == "string" and not o.fall_back, -- otherwise a missing result could select the other group
    adds = { o.sorry_server or nil },
    check = function(vs) return mistake(vs, o) end,
  }
end
