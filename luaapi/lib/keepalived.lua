-- keepalived: declares virtual servers with the words of keepalived.conf (keepalived 2).
--
--   require "keepalived"
--
--   virtual_server "10.0.0.1 80" {
--     delay_loop (6), lb_algo "wrr", lb_kind "NAT",
--     sorry_server "192.168.0.9 80",
--     real_server "192.168.0.1 80" {
--       weight (1),
--       HTTP_GET { url { path "/healthz", status_code (200) }, connect_timeout (3), retry (2) },
--     },
--   }
--
-- Write a word as a call, lb_algo "wrr", or as a field, lb_algo = "wrr". Lua needs parentheses
-- around numbers, and a comma after each entry. docs/migration/keepalived.md lists all words.
-- Each block also takes the fields of LuaVS, such as observe = true.
local _, loader = ...
local read, words = require "keepalived.read", require "keepalived.words"
local checks_of = require "keepalived.checkers"
local hooks = require "keepalived.hooks"
local parts = require "policy.parts"
local declare, declare_server = virtual_server, real_server

-- The words that decide about a field of a virtual or real server.
local SOURCES = {
  scheduler = { "lb_algo" }, scheduler_flags = { "sh_port", "sh_fallback", "mh_port", "mh_fallback", "flag_1", "flag_2", "flag_3" },
  forward = { "lb_kind" }, tunnel = { "lb_kind" }, family = { "ip_family" }, one_packet = { "ops" },
  persistence = { "persistence_timeout" }, persistence_netmask = { "persistence_granularity" }, pe = { "persistence_engine" },
  upper_threshold = { "uthreshold" }, lower_threshold = { "lthreshold" },
  policy = { "quorum", "hysteresis", "quorum_up", "quorum_down", "sorry_server", "sorry_server_inhibit", "healthcheck" },
}

-- Returns a policy in which servers stay with weight 0 when they are down. inhibited has the servers that differ
-- from the usual setting.
local function inhibiting(base, usually, inhibited)
  return parts.over(base, function(list, vs)
    return parts.rest_at_zero(list, vs.servers, function(rs)
      if inhibited[rs.addr] == nil then return usually end
      return inhibited[rs.addr]
    end)
  end)
end

-- Returns the address at which the kernel reaches a server. Only NAT can change the port of a
-- packet: with DR and TUN, and for a server without a port, it is that of the virtual server, where.
local function destination(addr, kind, where)
  local ip, port = addr:match("^(.*):(%d+)$")
  if not ip or port ~= "0" and (kind.forward or "nat") == "nat" then return addr end
  return ip .. ":" .. (where and where:match(":(%d+)$") or "0")
end

local function sorry_server(values, where)
  local method = values.sorry_server_lvs_method
  local addr = destination(values.sorry_server, method or values.lb_kind or {}, where)
  return method and { addr, forward = method.forward, tunnel = method.tunnel } or addr
end

-- healthcheck: a function that gets the service and its destinations, and returns the healthy
-- ones. Servers that a checker found down stay out of rotation.
local function by_function(base, state, sorry)
  return {
    adds = base.adds, check = base.check, on = base.on,
    decide = function(vs)
      if not state.healthy then return base.decide(vs) end
      local list = parts.split(state.healthy, function(item)
        local rs = vs:find(parts.address(item))
        return not rs or rs.state ~= "down"
      end)
      local quorum = #list > 0 and "gained" or "lost"
      if quorum == "lost" and sorry then list = { sorry } end
      return list, { quorum = quorum }
    end,
  }
end

local function run_healthcheck(vs, values, state)
  local function run()
    state.healthy = values.healthcheck(vs, vs.servers)
    vs:decide()
  end
  on({ "start", "reload" }, run)
  every(values.delay_loop or 60, run)
end

local flags = { sh_port = "sh-port", sh_fallback = "sh-fallback", mh_port = "mh-port", mh_fallback = "mh-fallback", flag_1 = "flag-1", flag_2 = "flag-2", flag_3 = "flag-3" }

local function scheduler_flags(values)
  local list = {}
  for word, name in pairs(flags) do
    if values[word] then list[#list + 1] = name end
  end
  table.sort(list)
  return #list > 0 and list or nil
end

-- Returns the real server of a block, in a virtual server with the words vs and the address where. It notes the
-- server in inhibited and notified, by its address.
local function real(block, vs, where, inhibited, notified)
  local rs, blocks, native = read.read(block, words.real_server)
  local kind = rs.lb_kind or {}
  local addr = destination(block.addr, rs.lb_kind or vs.lb_kind or {}, where)
  local port = tonumber(block.addr:match(":(%d+)$"))
  if addr ~= block.addr and port and port > 0 then rs.asked_port = port end -- by its checkers
  local checks, is_alpha = checks_of(blocks, rs, vs)
  for _, check in ipairs(rs.check or {}) do checks[#checks + 1] = check end
  local fields = {
    name = rs.name, weight = rs.weight or vs.weight, forward = kind.forward, tunnel = kind.tunnel,
    upper_threshold = rs.uthreshold, lower_threshold = rs.lthreshold,
    check = (#checks > 0 or rs.check) and checks or nil,
  }
  read.overlay(block, rs, native, fields, SOURCES)
  local made = read.declare(block, words.real_server, native, declare_server, addr)(fields)
  inhibited[made.addr] = rs.inhibit_on_failure
  if rs.notify_up or rs.notify_down then
    notified[made.addr] = { notify_up = rs.notify_up, notify_down = rs.notify_down, is_alpha = is_alpha }
  end
  return made
end

-- Returns the seconds of persistence, or nil for none.
local function persistence(vs)
  if (vs.persistence_timeout or 0) > 0 then return vs.persistence_timeout end
  return vs.persistence_granularity and 360 or nil
end

-- Returns the address family of a firewall mark, which is that of its real servers unless a block says so.
local function family(vs, blocks)
  if vs.ip_family or not blocks[1] then return vs.ip_family end
  return blocks[1].addr:sub(1, 1) == "[" and "inet6" or nil
end

local function assumes_quorum(vs, where) return vs.ha_suspend and where and not vs.alpha end

-- Returns what runs the hooks of a virtual server.
local function runner(vs, where, notified)
  local ip = vs.ha_suspend and where and where:match("^%[?(.-)%]?:%d+$")
  if not ip then return hooks.immediately end
  return hooks.while_holding(ip, function(subject) return vs.alpha or notified[subject] and notified[subject].is_alpha end)
end

-- Returns the policy that the words of a virtual server make.
local function policy_of(vs, where, run, state)
  local sorry = vs.sorry_server and sorry_server(vs, where)
  local function handler(hook)
    return (vs.quorum_up or vs.quorum_down) and hooks.of_quorum(run, hook, assumes_quorum(vs, where))
  end
  local base = policy.keepalived {
    quorum = vs.quorum, hysteresis = vs.hysteresis, sorry_server = sorry, sorry_server_inhibit = vs.sorry_server_inhibit,
    quorum_up = handler(vs.quorum_up), quorum_down = handler(vs.quorum_down),
  }
  return vs.healthcheck and by_function(base, state, sorry) or base
end

-- Declares a virtual server for a block. where is its address, or nil for a firewall mark, which may
-- have a family, inet.
local function service(block, where, mark, inet)
  local vs, blocks, native = read.read(block, words.virtual_server)
  local kind, inhibited, notified, state = vs.lb_kind or {}, {}, {}, {}
  local run = runner(vs, where, notified)
  local fields = {
    name = vs.name, fwmark = mark, family = mark and (inet or family(vs, blocks)) or nil,
    protocol = not mark and vs.protocol and vs.protocol:lower() or nil,
    scheduler = vs.lb_algo, scheduler_flags = scheduler_flags(vs), one_packet = vs.ops,
    forward = kind.forward, tunnel = kind.tunnel, pe = vs.persistence_engine,
    sorry_page = vs.sorry_page, sorry_redirect = vs.sorry_redirect,
    persistence = persistence(vs), persistence_netmask = vs.persistence_granularity,
    policy = policy_of(vs, where, run, state),
  }
  read.overlay(block, vs, native, fields, SOURCES)
  if native.servers_from and (vs.weight or 1) ~= 1 then
    loader.advise(block.at, ("weight %d does not apply to the servers of servers_from: they have the weight in their list, or 1"):format(vs.weight))
  end
  for i, inner in ipairs(blocks) do fields[i] = real(inner, vs, where, inhibited, notified) end
  if not native.policy or vs.inhibit_on_failure or next(inhibited) then
    fields.policy = inhibiting(fields.policy, vs.inhibit_on_failure, inhibited)
  end
  if next(notified) and type(fields.on or {}) == "table" then fields.on = hooks.of_servers(run, notified, fields.on) end
  local made = read.declare(block, words.virtual_server, native, declare, where or fields)
  if where then made = made(fields) end
  if next(notified) then hooks.at_start(run, made, notified) end
  if assumes_quorum(vs, where) then hooks.assume_quorum(made, vs.quorum_up) end
  if vs.omega then hooks.at_stop(made, vs.quorum_down, notified) end
  if vs.healthcheck then run_healthcheck(made, vs, state) end
  return made
end

local groups = {}

-- Returns the addresses in a line of a group, such as "10.0.0.1-3 80".
local function addresses(line)
  local net, low, high, rest = line:match("^(%d+%.%d+%.%d+%.)(%d+)%-(%d+)(%s+%d+)$")
  if not net then return { (words.endpoint(line)) } end
  local list = {}
  for n = tonumber(low), math.min(tonumber(high), 255) do list[#list + 1] = words.endpoint(net .. n .. rest) end
  return list
end

local function declare_all(block, where)
  local group = where:match("^group%s+(%S+)$")
  local lines, made = { where }, nil
  if group and not groups[group] then
    return loader.mistake(block.at, ("virtual_server %q: no virtual_server_group %q above it"):format(where, group))
  end
  if group then lines = groups[group] end
  for _, line in ipairs(lines) do
    local mark, inet = line:match("^fwmark%s+(%d+)%s*(%w*)$")
    for _, addr in ipairs(mark and { false } or addresses(line)) do
      made = service(block, addr or nil, tonumber(mark), inet ~= "" and inet or nil) or made
    end
  end
  return made
end

local function virtual_server_block(where)
  local at = loader.caller()
  if type(where) == "string" then
    local used = loader.expect(at, ("virtual_server %q has no table: write virtual_server %q { ... }"):format(where, where))
    return function(fields)
      used()
      return declare_all(read.block("virtual_server", at, fields), where)
    end
  end
  if type(where) == "table" and where.fwmark then return service(read.block("virtual_server", at, where), nil, where.fwmark) end
  error('virtual_server: want an address and port such as "10.0.0.1 80", "fwmark 7" or "group NAME", got ' .. read.show(where), 2)
end

local function group_block(name)
  local used = loader.expect(loader.caller(), ("virtual_server_group %q has no addresses"):format(name))
  return function(lines)
    used()
    loader.set(groups, name, lines)
  end
end

local server_block = {}

function server_block.__call(block, fields)
  block.fields = read.place(fields)
  return block
end

-- Returns the real server for a declaration that has no words, such as a monitor.
function server_block.__server(block)
  block.used()
  return real(block, {}, nil, {}, {})
end

local function real_server_block(where)
  local block = read.block("real_server", loader.caller(), {})
  block.addr = words.endpoint(where)
  if not block.addr then
    error('real_server: want an address and port such as "192.168.0.1 80", got ' .. read.show(where), 2)
  end
  block.used = loader.expect(block.at, "real_server " .. block.addr .. " does not belong to a virtual server")
  return setmetatable(block, server_block)
end

-- Defines a global function, or replaces that of LuaVS.
---@param name string
---@param f function
local function define_global(name, f) rawset(_G, name, loader.guard(name, f)) end

define_global("virtual_server", virtual_server_block)
define_global("virtual_server_group", group_block)
define_global("real_server", real_server_block)

-- Defines a function for every word and every inner block.
local function define(list)
  for alias in pairs(list[1] or {}) do rawset(_G, alias, read.word(alias)) end
  for name, it in pairs(list) do
    if type(name) == "string" and it ~= read.inner and name ~= "type" and not name:match("^%u") then
      rawset(_G, name, rawget(_G, name) or read.word(name))
    end
  end
end
define(words.virtual_server)
define(words.real_server)
define(words.url)
for name, list in pairs(words.checkers) do
  define(list)
  define_global(name, function(fields) return read.part(name, loader.caller(), fields or {}) end)
end
for _, name in ipairs { "BFD_CHECK", "FILE_CHECK", "host" } do
  define_global(name, function(fields) return read.part(name, loader.caller(), fields or {}) end)
end
rawset(_G, "url", setmetatable({}, {
  __index = url,
  __call = function(_, fields, surplus)
    if surplus ~= nil then loader.advise(loader.caller(), "url: takes only 1 argument") end
    return read.part("url", loader.caller(), fields)
  end,
}))
for name, why in pairs(words.elsewhere) do
  rawset(_G, name, function()
    loader.mistake(loader.caller(), name .. ": " .. why)
    return function() end
  end)
end
