-- policy.weighted: sets the weight of each server to what your function returns.
--
--   policy.weighted(function(rs) return rs.tags.cores * 10 end)
--
--   policy.weighted {
--     function(rs) return 100 - rs.active_connections / 10 end,
--     every = "10s",                     -- also run the function at this interval
--     over  = policy.standard { sorry_server = "192.168.0.9:80" },
--   }
--
-- over selects the servers; without it, all servers that are up are used. Return nil to keep
-- a server's weight. A weight above 0 is never rounded to 0. While the function fails or hangs,
-- servers keep their last weights, and still leave and return with their health.

local parts = require "policy.parts"

local MAX_WEIGHT = 2147483647

---@alias luavs.Weights table<string, integer> by address

---@param weight any
---@return integer?
local function rounded(weight)
  if not weight then return nil end
  if type(weight) ~= "number" or weight ~= weight or weight > MAX_WEIGHT then
    error("want a weight up to " .. MAX_WEIGHT .. " or nil, got " .. type(weight) .. " " .. tostring(weight), 0)
  end
  return weight > 0 and math.max(1, math.floor(weight + 0.5)) or 0
end

-- Returns the last weights of the present servers. After a reload or restart, only the IPVS table has them.
---@param vs luavs.VirtualServer
---@param last luavs.Weights?
---@return luavs.Weights
local function known_weights(vs, last)
  local weights = {}
  if last then
    for _, rs in ipairs(vs.servers) do weights[rs.addr] = last[rs.addr] end
  else
    for _, m in ipairs(vs.members) do weights[m.addr] = m.weight > 0 and m.weight or nil end
  end
  return weights
end

-- Updates the weights of servers. An error for one server does not affect the others, and is raised at the end.
---@param weights luavs.Weights
---@param servers luavs.RealServer[]
---@param weight_of fun(rs: luavs.RealServer): number?
local function update(weights, servers, weight_of)
  local function update_one(rs) weights[rs.addr] = rounded(weight_of(rs)) end
  local first_error
  for _, rs in ipairs(servers) do
    local ok, err = pcall(update_one, rs)
    if not ok then first_error = first_error or tostring(err) end
  end
  if first_error then error(first_error, 0) end
end

local function is_server(item) return type(item) == "userdata" end

return function(given)
  if type(given) == "function" then given = { given } end
  local o = options("policy.weighted", given, { function() end, every = false, over = false })
  local last_weights = {} -- by virtual server

  local made = parts.over(o.over or policy.standard {}, function(list, vs)
    local servers = parts.split(list, is_server)
    local weights = known_weights(vs, last_weights[tostring(vs)])
    last_weights[tostring(vs)] = weights
    if not vs:attempt("the weight function", function() update(weights, servers, o[1]) end) then
      local serving = parts.split(servers, function(rs) return weights[rs.addr] ~= 0 end)
      if #serving == 0 then return list end -- outdated weights must not empty the service
    end
    for i, item in ipairs(list) do
      if is_server(item) and weights[item.addr] then list[i] = { item, weight = weights[item.addr] } end
    end
    return list
  end)
  made.every = o.every or made.every
  made.early = not o.over or type(o.over) == "table" and o.over.early
  made.sets_weights = true
  return made
end
