-- policy.standard: uses the servers that are up, with a quorum and a sorry server as
-- keepalived has them, and some of Envoy's thresholds.
--
--   policy.standard {
--     sorry_server = "192.168.0.9:80",   -- the fallback while the quorum is lost and no backup is up
--     backups      = { { "192.168.1.1:80", "192.168.1.2:80" }, "192.168.2.1:80" },
--                                        -- declared servers in tiers; the first tier with a server up
--                                        -- takes over before the sorry server; { tags = { zone = "b" } } is a tier too
--     quorum       = 1,                  -- the total weight that must be up
--     hysteresis   = 0,                  -- gained at quorum + hysteresis, lost below quorum - hysteresis
--     on_down      = "remove",           -- or "zero": servers that are down stay with weight 0;
--                                        -- or "drain": they stay while they have active connections
--     panic        = "30%",              -- when fewer servers are up, all are used
--     max_ejection = "50%",              -- checks remove at most this share of the servers
--     minimum_up   = 1,                  -- at least this many stay in rotation
--   }
--
-- Your own policies can use everything that it uses. To change it, write it to a file
-- beside your policy with "luavs lib policy.standard", edit the file and require it.
-- docs/reference/policy-functions.md describes what a policy can return.

local parts = require "policy.parts"

-- Returns the items of the option backups, each a selector or a list of addresses.
local function read_backups(backups)
  if type(backups) ~= "table" then return {} end
  if parts.is_selector(backups) then return { backups } end
  local list = {}
  for n, item in ipairs(backups) do list[n] = type(item) == "table" and item or { item } end
  return list
end

-- Returns the tier of each backup by address; 1 is used first. The option backups overrides
-- the tier that a server is listed with.
local function tiers(servers, backups)
  local tier = {}
  for _, rs in ipairs(servers) do
    if rs.tier > 0 then tier[rs.addr] = rs.tier end
  end
  for n, item in ipairs(backups) do
    for _, addr in ipairs(item) do tier[addr] = n end
    for _, rs in ipairs(parts.is_selector(item) and servers or {}) do
      if parts.matches(rs, item) then tier[rs.addr] = n end
    end
  end
  return tier
end

-- Reports whether the quorum was lost before. After a restart, no decision is known: then
-- it was lost if no ordinary server is in rotation.
local function is_lost(vs, tier, sorry)
  if vs.quorum then return vs.quorum == "lost" end
  for _, m in ipairs(vs.members) do
    if m.weight > 0 and not tier[m.addr] and m.addr ~= sorry then return false end
  end
  return true
end

-- Reports whether there is a quorum now. Between quorum - hysteresis and quorum + hysteresis
-- it stays as it was; without any weight it is always lost.
local function is_gained(lost, weight, o)
  if lost then return weight >= o.quorum + o.hysteresis end
  return weight > 0 and weight >= o.quorum - o.hysteresis
end

-- If nearly all servers fail, the checks are probably wrong.
local function is_panic(able, all, o)
  return o.panic and #able < #all * parts.percent(o.panic) / 100
end

-- Returns how many of all servers must stay in rotation. Checks may always remove one,
-- unless minimum_up forbids it.
local function least(all, o)
  local n = math.min(o.minimum_up, all)
  if o.max_ejection then
    local out = math.max(1, math.floor(all * parts.percent(o.max_ejection) / 100))
    n = math.max(n, all - out)
  end
  return n
end

-- Returns how many servers passive health checks must leave in rotation: enough for the
-- guards, and to stay out of a panic. During a panic, that is all of them.
local function to_keep(all, panics, o)
  if panics then return all end
  local calm = o.panic and math.ceil(all * parts.percent(o.panic) / 100) or 0
  return math.max(least(all, o), calm)
end

-- Adds servers that are down until the list has n: first those in rotation, then those
-- that went down last.
local function fill_up(vs, able, all, n)
  if #able >= n then return able end
  local in_rotation, listed, since = {}, {}, {}
  for _, m in ipairs(vs.members) do in_rotation[m.addr] = m.weight > 0 end
  for _, rs in ipairs(able) do listed[rs.addr] = true end
  local _, out = parts.split(all, function(rs) return listed[rs.addr] end)
  for _, rs in ipairs(out) do since[rs.addr] = math.floor(rs.since) end
  table.sort(out, function(a, b)
    a, b = a.addr, b.addr
    if in_rotation[a] ~= in_rotation[b] then return in_rotation[a] == true end
    if since[a] ~= since[b] then return since[a] < since[b] end
    return a < b
  end)
  for i = 1, n - #able do able[#able + 1] = out[i] end
  return able
end

-- Returns the replacement for the ordinary servers: the first tier of backups with a server
-- up, or the sorry server, or none for the sorry page, or the ordinary servers that are left.
local function replacement(vs, able_backups, left, tier, o)
  local first = math.huge
  for _, rs in ipairs(able_backups) do
    if rs.effective_weight > 0 then first = math.min(first, tier[rs.addr]) end
  end
  if first < math.huge then
    return (parts.split(able_backups, function(rs) return tier[rs.addr] == first end))
  end
  if o.sorry_server then return { o.sorry_server } end
  return vs.sorry_page and {} or left
end

local function has_connections(rs) return (rs.active_connections or 0) > 0 end

local function share_mistake(name, text)
  if text and not parts.percent(text) then
    return name .. ': want a share of the servers such as "30%", got ' .. tostring(text)
  end
end

local function backup_mistake(vs, o, tier)
  if o.backups and type(o.backups) ~= "table" then
    return 'backups: want a list of tiers, such as { "192.168.1.1:80", "192.168.2.1:80" }, got ' .. tostring(o.backups)
  end
  local ordinary = #vs.servers
  for addr in pairs(tier) do
    if not vs:find(addr) then
      return "backups: " .. addr .. " is not a real server of this virtual server: declare it, so that it is checked"
    end
    if not parts.is_address(vs, addr) then return "backups: want the address of " .. addr .. ", not its name" end
    ordinary = ordinary - 1
  end
  if ordinary == 0 and next(tier) and #vs.sources == 0 then return "backups: all real servers are backups; leave at least one out of the list" end
end

local function mistake(vs, o, backups)
  for _, item in ipairs(backups) do
    local wrong = parts.is_selector(item) and parts.selector_mistake("backups", item)
    if wrong then return wrong end
  end
  local tier = tiers(vs.servers, backups)
  if not parts.is_whole(o.quorum, 1) then
    return "quorum: want an integer from 1, got " .. tostring(o.quorum)
  end
  if not parts.is_whole(o.hysteresis, 0) or o.hysteresis >= o.quorum then
    return "hysteresis: want an integer from 0 to below quorum, got " .. tostring(o.hysteresis)
  end
  if not parts.is_whole(o.minimum_up, 0) then
    return "minimum_up: want an integer from 0, got " .. tostring(o.minimum_up)
  end
  local wrong = share_mistake("panic", o.panic) or share_mistake("max_ejection", o.max_ejection) or backup_mistake(vs, o, tier)
  if wrong then return wrong end
  if o.sorry_server and vs.sorry_page then
    return "sorry_server cannot be combined with the virtual server's sorry_page or sorry_redirect, which would never be served"
  end
  local others = o.sorry_server or next(tier) or parts.is_selector(backups[1]) or vs.sorry_page
  if others and o.panic then
    return "panic cannot be combined with a sorry server or backups: with panic, all servers get traffic when few are up"
  end
  if others and (o.max_ejection or o.minimum_up > 0) then
    return "max_ejection and minimum_up cannot be combined with a sorry server or backups, which would never get traffic"
  end
  local total = parts.weight((parts.split(vs.servers, function(rs) return not tier[rs.addr] end)))
  if #vs.sources == 0 and (others or o.quorum > 1) and o.quorum + o.hysteresis > total then
    return "quorum + hysteresis is " .. o.quorum + o.hysteresis .. ", but the weights of all servers add up to only "
      .. total .. ": the quorum can never be gained"
  end
end

return function(given)
  local o = options("policy.standard", given, {
    sorry_server = false,
    backups      = false,
    quorum       = 1,
    hysteresis   = 0,
    on_down      = { "remove", "zero", "drain" },
    panic        = false,
    max_ejection = false,
    minimum_up   = 0,
  })
  local backups = read_backups(o.backups)
  local sorry = o.sorry_server and parts.address(o.sorry_server)

  local function decide(vs)
    local servers = vs.servers
    local tier = tiers(servers, backups)
    local function is_backup(rs) return tier[rs.addr] end
    local able_backups, able = parts.split(parts.able(vs), is_backup)
    local gained = is_gained(is_lost(vs, tier, sorry), parts.weight(able), o)
    -- Servers of weight 0 and those with another role get no clients, so the guards do not count them.
    local all = parts.split(servers, function(rs)
      return parts.has_weight(rs) and not is_backup(rs) and not parts.is_marked(rs) and not rs.was_standby
    end)
    local serving, idle = parts.split(able, parts.has_weight)
    local list = fill_up(vs, serving, all, least(#all, o))
    local panics = is_panic(list, all, o) and (gained or parts.weight(able_backups) == 0)
    if panics then list = all end
    for _, rs in ipairs(idle) do list[#list + 1] = rs end
    if not panics and not gained then list = replacement(vs, able_backups, list, tier, o) end
    if o.on_down ~= "remove" then
      parts.rest_at_zero(list, servers, o.on_down == "drain" and has_connections)
    end
    return list, {
      quorum = gained and "gained" or "lost",
      keep = to_keep(#all, panics, o),
      keep_weight = gained and o.quorum - o.hysteresis or 0,
    }
  end

  return {
    decide = decide,
    every = o.on_down == "drain" and "5s" or nil, -- for the connections that have ended
    early = true,
    adds = { o.sorry_server or nil },
    check = function(vs) return mistake(vs, o, backups) end,
  }
end
