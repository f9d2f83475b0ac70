-- policy.ldirectord: decides as ldirectord does, with ldirectord's option names.
--
--   policy.ldirectord {
--     quiescent = true,                  -- keep a server that is down, with weight 0
--     fallback  = "127.0.0.1:80",        -- used while no real server is up
--   }
--
-- quiescent is false by default: that is what ldirectord does, although its manual says
-- otherwise. Instead of fallbackcommand, use on("quorum_lost", f) and on("quorum_gained", f).
-- To use ldirectord's intervals and retries too, write check.http { rules = "ldirectord" }.

local parts = require "policy.parts"

---Returns a list with the fallback. That may be one of the real servers, whose entry it then replaces.
---@param list luavs.Member[]
---@param fallback luavs.Member
---@return luavs.Member[]
local function with_fallback(list, fallback)
  local addr = parts.address(fallback)
  local result = parts.split(list, function(item) return parts.address(item) ~= addr end)
  result[#result + 1] = fallback
  return result
end

---@param given? { quiescent?: boolean, fallback?: luavs.Member }
---@return luavs.Policy
return function(given)
  local o = options("policy.ldirectord", given, { quiescent = false, fallback = false })

  local function decide(vs)
    local list = parts.able(vs)
    local is_any_up = #list > 0
    if o.quiescent then parts.rest_at_zero(list, vs.servers) end
    if is_any_up then return list, { quorum = "gained" } end

    if not o.fallback then return list, { quorum = "lost" } end
    return with_fallback(list, o.fallback), { quorum = "lost" }
  end

  return { decide = decide, early = true, adds = { o.fallback or nil } }
end
