-- policy.canary: sends a share of the traffic to a few servers, such as those with a new version.
--
--   virtual_server "10.0.0.1:80" {
--     scheduler = "wrr",
--     real_server "192.168.0.1:80" {},
--     real_server "192.168.0.2:80" { tags = { canary = true } },
--     policy = policy.canary { share = "5%" },
--   }
--
-- A server is a canary if its tag canary is true; tag = "..." names another one. The share
-- is set with weights, so you need a scheduler that uses them, such as wrr or wlc. Within each
-- group, weights keep their proportions. If only one of the groups has servers up, it gets
-- all traffic, except that canaries get none at "0%". over = policy.standard { ... } selects
-- the servers first.
--
-- share can be a function that returns a percentage. It runs at each decision, and at least
-- every 5 seconds unless you set every. Call vs:decide() to apply a new share immediately.

local parts = require "policy.parts"

-- Shares are counted in parts of ALL, so that "0.25%" is an integer.
local ALL = 10000

---@param text any
---@return integer? share nil unless the text is a percentage from 0% to 100%
local function parse_share(text)
  local percent = parts.percent(text, true)
  if percent == 0 then return 0 end
  return percent and math.max(1, math.floor(percent * ALL / 100 + 0.5))
end

local function share_mistake(got)
  return 'want the share of traffic for canaries, such as "5%", got ' .. tostring(got)
end

local function divisor(a, b)
  while b > 0 do a, b = b, a % b end
  return a
end

-- Returns the smallest weights with the same proportions, because wrr sends as many connections
-- in a row. Weights above 65535 are rounded.
local function reduced(weights)
  local common, most = 0, 0
  for _, w in ipairs(weights) do common, most = divisor(w, common), math.max(most, w) end
  local by = math.max(common, most / 65535)
  for i, w in ipairs(weights) do
    weights[i] = w > 0 and math.max(1, math.floor(w / by + 0.5)) or 0
  end
  return weights
end

-- Sets the weights in a list so that the canaries get their share.
---@param list luavs.Member[]
---@param share integer
---@param is_canary fun(rs: luavs.RealServer): boolean
local function divide(list, share, is_canary)
  local entries, theirs, rest = {}, 0, 0
  for i, item in ipairs(list) do
    local entry = { item, weight = nil } -- the field sizes the table, which matters with thousands of servers
    if type(item) == "table" then
      for key, value in pairs(item) do entry[key] = value end
    end
    if type(entry[1]) == "userdata" then -- not a sorry server
      entry.weight = entry.weight or entry[1].effective_weight
      entries[#entries + 1] = { place = i, item = entry }
      if is_canary(entry[1]) then theirs = theirs + entry.weight else rest = rest + entry.weight end
    end
  end
  if theirs == 0 or rest == 0 and share > 0 then return end
  local weights = {}
  for i, entry in ipairs(entries) do
    weights[i] = entry.item.weight * (is_canary(entry.item[1]) and rest * share or theirs * (ALL - share))
  end
  for i, weight in ipairs(reduced(weights)) do
    entries[i].item.weight = weight
    list[entries[i].place] = entries[i].item
  end
end

---@param given luavs.CanaryPolicy
---@return luavs.Policy
return function(given)
  local o = options("policy.canary", given, { share = false, tag = "canary", over = false, every = false })
  local made = parts.over(o.over or policy.standard {}, function(list) return list end)
  local select_servers, check_base = made.decide, made.check
  local is_dynamic = type(o.share) == "function"
  local function is_canary(rs)
    local value = rs.tags[o.tag]
    return value and value ~= "false" -- the labels of registries are strings
  end

  -- While the function fails, its last share applies. Without one, canaries get no traffic.
  local last_share, save_share = parts.memory("policy.canary " .. o.tag)
  local function current_share(vs)
    if not is_dynamic then
      save_share(vs, nil) -- it would be stale when a function is used again
      return parse_share(o.share)
    end
    vs:attempt("the share function", function()
      local text = o.share(vs)
      local unsaved = save_share(vs, parse_share(text) or error(share_mistake(text), 0))
      if unsaved then error(unsaved, 0) end
    end)
    return last_share(vs) or 0
  end

  function made.decide(vs)
    local share = current_share(vs)
    -- Canaries without traffic must not count toward a quorum, or keep a sorry server out.
    local list, more = select_servers(share == 0 and parts.without(vs, is_canary) or vs)
    divide(list, share, is_canary)
    if share == 0 then parts.rest_at_zero(list, parts.able(vs), is_canary) end
    return list, more
  end

  function made.check(vs)
    local share = parse_share(o.share)
    if not share and not is_dynamic then return "share: " .. share_mistake(o.share) end
    local canaries, others = parts.split(vs.servers, is_canary)
    if #canaries > 0 and #others == 0 and #vs.sources == 0 and share and share < ALL then
      return ("each of the real servers has tags = { %s = true }: want both canaries and other servers"):format(o.tag)
    end
    if #canaries == 0 and #vs.sources == 0 and share ~= 0 then
      log.warn("no server has the canary tag", { service = vs.name, tag = o.tag })
    end
    return check_base and check_base(vs)
  end

  made.every = parts.sooner(made.every, o.every or is_dynamic and "5s")
  made.sets_weights = true
  return made
end
