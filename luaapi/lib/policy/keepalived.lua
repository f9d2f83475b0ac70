-- policy.keepalived: decides as keepalived does, with keepalived's option names.
--
--   policy.keepalived {
--     quorum = 2, hysteresis = 1,
--     quorum_up = function(ev) ... end, quorum_down = function(ev) ... end,
--     sorry_server = "192.168.0.9:80", sorry_server_inhibit = true,
--     inhibit_on_failure = true,         -- keep a server that is down, with weight 0
--   }
--
-- To use keepalived's intervals and retries too, write check.http { rules = "keepalived" };
-- add initial = "down" for alpha mode.

local parts = require "policy.parts"

local function nothing() end

---Adds the sorry server with weight 0 while it is not needed.
---@param list luavs.Member[]
---@param sorry luavs.Member
---@return luavs.Member[]
local function with_sorry_at_zero(list, sorry)
  for _, item in ipairs(list) do
    if parts.address(item) == parts.address(sorry) then return list end
  end
  local resting = {}
  if type(sorry) == "table" then
    for name, value in pairs(sorry) do resting[name] = value end
  end
  resting[1] = parts.address(sorry)
  resting.weight = 0
  list[#list + 1] = resting
  return list
end

---@param given? luavs.KeepalivedPolicy
---@return luavs.Policy
return function(given)
  local o = options("policy.keepalived", given, {
    quorum               = 1,
    hysteresis           = 0,
    quorum_up            = nothing,
    quorum_down          = nothing,
    sorry_server         = false,
    sorry_server_inhibit = false,
    inhibit_on_failure   = false,
  })
  local settings = { quorum = o.quorum, hysteresis = o.hysteresis, sorry_server = o.sorry_server }
  if o.inhibit_on_failure then settings.on_down = "zero" end
  local standard = policy.standard(settings)

  local result = parts.over(standard, function(list)
    if o.sorry_server and o.sorry_server_inhibit then return with_sorry_at_zero(list, o.sorry_server) end
    return list
  end)
  -- quorum_up also runs once after each start: scripts add the virtual address there.
  result.on = { quorum_found = o.quorum_up, quorum_gained = o.quorum_up, quorum_lost = o.quorum_down }
  result.early = true
  return result
end
