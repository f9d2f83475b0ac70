-- policy.haproxy: selects servers, and treats their open connections, as an HAProxy backend does.
--
--   policy.haproxy {
--     backups     = { "192.168.0.8:80" },  -- the first of them that is up serves while no other server is
--     all_backups = false,                 -- true: all backups that are up serve together
--     first       = false,                 -- true: only the first declared server that is up gets clients
--     stick       = false,                 -- true: one server gets all clients until it fails
--     non_stick   = false,                 -- servers that clients do not stick to
--     only_one    = false,                 -- true: no server gets clients while several could
--     use_server  = { { "192.168.0.1:80", monitor = sentinels, at_least = 2 } }, -- the first rule that holds wins
--     shutdown_sessions        = false,    -- servers that lose their connections when they are down
--     shutdown_backup_sessions = false,    -- servers that cut off the backups' connections when they are up
--   }
--
-- Each option that names servers is a list of addresses, or true for all servers.

local parts = require "policy.parts"

local BOOLEAN_OPTIONS = { "all_backups", "first", "stick", "only_one" }
local SERVER_OPTIONS = { "backups", "non_stick", "shutdown_sessions", "shutdown_backup_sessions" }

local get_stuck, set_stuck = parts.memory("policy.haproxy")
local get_queue, set_queue = parts.memory("policy.haproxy queue")

---@alias luavs.ServerTest fun(rs: luavs.RealServer): boolean

---Returns a function that reports whether an option names a server.
---@param option luavs.Servers
---@return luavs.ServerTest
local function named_by(option)
  local listed = parts.set(option)
  return function(rs) return option == true or listed[rs.addr] == true end
end

---Returns the servers over which HAProxy would balance new clients.
---@param able luavs.RealServer[]
---@param is_backup luavs.ServerTest
---@param o luavs.HAProxyPolicy
---@return luavs.RealServer[]
local function candidates(able, is_backup, o)
  local usable = parts.split(parts.first_tier(able), parts.has_weight)
  local backups, active = parts.split(usable, is_backup)
  if #active > 0 then return active end
  if o.all_backups then return backups end
  return { backups[1] }
end

---Returns the server to which clients stick, whether or not it is up. Without a saved choice,
---that is the only server in rotation.
---@param vs luavs.VirtualServer
---@return luavs.RealServer?
local function stuck_server(vs)
  local saved = get_stuck(vs)
  if saved then return vs:find(saved) end
  local serving = parts.split(vs.members, function(member) return member.weight > 0 end)
  if #serving == 1 then return vs:find(serving[1].addr) end
end

---Returns the place of each able server in the queue, by address. A server that recovers joins at the end.
---@param vs luavs.VirtualServer
---@param able luavs.RealServer[]
---@return table<string, integer>
local function update_queue(vs, able)
  local is_able = {}
  for _, rs in ipairs(able) do is_able[rs.addr] = true end

  local queue, place = {}, {}
  local function join(addr)
    if not is_able[addr] or place[addr] then return end
    queue[#queue + 1] = addr
    place[addr] = #queue
  end
  for addr in tostring(get_queue(vs) or ""):gmatch("%S+") do join(addr) end
  for _, rs in ipairs(able) do join(rs.addr) end
  set_queue(vs, table.concat(queue, " ")) -- if the store fails, saving the choice reports it
  return place
end

---Returns the candidate whose turn it is: the heaviest, and of equals the first in the queue.
---@param list luavs.RealServer[]
---@param place table<string, integer>
---@return luavs.RealServer?
local function next_in_turn(list, place)
  table.sort(list, function(a, b)
    if a.weight ~= b.weight then return a.weight > b.weight end
    return place[a.addr] < place[b.addr]
  end)
  return list[1]
end

---Returns a list with the one server that gets all clients, and a problem if the choice cannot be saved.
---@param vs luavs.VirtualServer
---@param able luavs.RealServer[]
---@param list luavs.RealServer[] the candidates
---@param is_non_stick luavs.ServerTest
---@return luavs.Member[]
---@return string?
local function stick(vs, able, list, is_non_stick)
  local stuck = stuck_server(vs)
  local place = update_queue(vs, able)
  for _, rs in ipairs(able) do
    if rs == stuck and rs.weight > 0 and not is_non_stick(rs) then
      -- A check that lowers the weight to 0 turns away only clients that do not stick.
      local member = { rs, weight = rs.weight }
      local problem = set_stuck(vs, rs.addr)
      return { member }, problem
    end
  end
  local chosen = next_in_turn(list, place)
  if not chosen or is_non_stick(chosen) then return { chosen } end
  local problem = set_stuck(vs, chosen.addr)
  return { chosen }, problem
end

---Says why a list does not have all regular servers that are up.
---@param list luavs.Member[]
---@param is_backup luavs.ServerTest
---@param o luavs.HAProxyPolicy
---@return string?
local function reason_for(list, is_backup, o)
  if #list == 0 then return nil end
  if o.stick then return "with stick, one server gets all clients until it fails" end
  if is_backup(list[1]) or list[1].tier > 0 then return "no regular server is available, so a backup serves" end
  if o.first then return "with first, the first server that is up gets all clients" end
end

---Reports whether enough servers of a rule's monitor are up. A rule without a monitor always holds.
---@param rule luavs.UseServer
---@return boolean
local function holds(rule)
  return not rule.monitor or #rule.monitor:up() >= rule.at_least
end

---Reports whether a value has an address, and either a complete condition or no other field.
---@param value any
---@return boolean
local function is_rule(value)
  if type(value) ~= "table" or type(value[1]) ~= "string" then return false end
  local has_condition = type(value.monitor) == "userdata" and parts.is_whole(value.at_least, 0)
  local first_field = next(value)
  return has_condition or not next(value, first_field)
end

---Returns the server of the first rule that holds, if any.
---@param able luavs.RealServer[]
---@param rules luavs.UseServer[]
---@return luavs.RealServer?
local function preferred(able, rules)
  local usable = {}
  for _, rs in ipairs(parts.split(able, parts.has_weight)) do usable[rs.addr] = rs end
  for _, rule in ipairs(parts.without_nils(rules)) do
    local rs = usable[parts.address(rule)]
    if rs and holds(rule) then return rs end
  end
end

---Makes the virtual servers in a table decide whenever a server of a rule's monitor comes up or goes down.
---@param rules luavs.UseServer[]
---@param services table<string, luavs.VirtualServer>
local function follow_monitors(rules, services)
  local function changed(ev)
    for _, rule in pairs(rules) do
      if is_rule(rule) and rule.monitor == ev.service then
        for _, vs in pairs(services) do vs:decide() end
      end
    end
  end
  on("up", changed)
  on("down", changed)
end

---@param vs luavs.VirtualServer
---@param name string the option that has the address
---@param addr any
---@return string? error
local function validate_address(vs, name, addr)
  local rs = type(addr) == "string" and vs:find(addr)
  if not rs or rs.addr ~= parts.address(addr) then
    return name .. ": " .. tostring(addr) .. " is not the address of a real server of this virtual server"
  end
end

---@param vs luavs.VirtualServer
---@param name string one of SERVER_OPTIONS
---@param option any
---@return string? error
local function validate_servers(vs, name, option)
  if type(option) == "boolean" then return nil end
  local is_map = type(option) == "table" and #option == 0 and next(option)
  if type(option) ~= "table" or is_map then
    return name .. ': want true or a list of addresses, such as { "192.168.0.1:80" }'
  end
  for _, addr in ipairs(parts.without_nils(option)) do
    local err = validate_address(vs, name, addr)
    if err then return err end
  end
end

---@param vs luavs.VirtualServer
---@param o luavs.HAProxyPolicy
---@return string? error
local function validate_rules(vs, o)
  local usage = 'use_server: want a list of rules such as { "192.168.0.1:80", monitor = sentinels, at_least = 2 }'
  if type(o.use_server) ~= "table" or #o.use_server == 0 then return usage end
  if o.stick then return "use_server cannot be combined with stick" end
  for _, rule in ipairs(parts.without_nils(o.use_server)) do
    if not is_rule(rule) then return usage end
    local err = validate_address(vs, "use_server", rule[1])
    if err then return err end
  end
end

---@param vs luavs.VirtualServer
---@param o luavs.HAProxyPolicy
---@return string? error
local function validate(vs, o)
  for _, name in ipairs(BOOLEAN_OPTIONS) do
    if type(o[name]) ~= "boolean" then return name .. ": want true or false, got " .. tostring(o[name]) end
  end
  for _, name in ipairs(SERVER_OPTIONS) do
    local err = validate_servers(vs, name, o[name])
    if err then return err end
  end
  if o.use_server then return validate_rules(vs, o) end
end

---@param given? luavs.HAProxyPolicy
---@return luavs.Policy
return function(given)
  local o = options("policy.haproxy", given, {
    backups                  = false,
    all_backups              = false,
    first                    = false,
    stick                    = false,
    non_stick                = false,
    shutdown_sessions        = false,
    shutdown_backup_sessions = false,
    only_one                 = false,
    use_server               = false,
  })
  local is_backup = named_by(o.backups)
  local is_non_stick = named_by(o.non_stick)
  local shuts_down = named_by(o.shutdown_sessions)
  local shuts_down_backups = named_by(o.shutdown_backup_sessions)

  local function displaces_backups(rs) return shuts_down_backups(rs) and parts.has_weight(rs) and not is_backup(rs) end

  local services = {} -- that use this policy
  if o.use_server then follow_monitors(o.use_server, services) end

  ---@return luavs.Member[]
  ---@return luavs.Decision
  local function choose(vs, able)
    if o.only_one then
      local count = #candidates(able, is_backup, o)
      if count > 1 then
        local problem = count .. " servers are up, so only_one sends clients to none"
        return {}, { problem = problem }
      end
    end
    local rs = o.use_server and preferred(able, o.use_server)
    if rs then return { rs }, { reason = "a rule of use_server selects " .. rs.name } end

    local list = candidates(able, is_backup, o)
    if o.first then list = { list[1] } end
    local problem
    if o.stick then list, problem = stick(vs, able, list, is_non_stick) end
    return list, { problem = problem, reason = reason_for(list, is_backup, o) }
  end

  local function decide(vs)
    services[tostring(vs)] = vs
    local able = parts.able(vs)
    local list, decision = choose(vs, able)
    -- Being exclusive only cuts connections here. It must not make fail_open take the servers for a database.
    decision.exclusive = not vs.failing_open
    decision.quorum = "lost"
    if #list > 0 then decision.quorum = "gained" end

    local are_backups_displaced = #parts.split(able, displaces_backups) > 0
    local function keeps_connections(rs)
      if rs.state == "down" and shuts_down(rs) then return false end
      return not (are_backups_displaced and is_backup(rs))
    end
    parts.rest_at_zero(list, vs.servers, keeps_connections)
    return list, decision
  end

  local selects_one = o.first == true or o.stick == true or o.only_one == true
  local prefers_some = selects_one or o.backups or o.use_server
  return {
    decide = decide,
    check = function(vs) return validate(vs, o) end,
    selects_one = selects_one,
    early = not prefers_some, -- otherwise the fastest check would choose the server
  }
end
