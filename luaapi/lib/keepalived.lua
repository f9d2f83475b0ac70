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
local checks_of = require "keepalived.checkers"
local hooks = require "keepalived.hooks"
local parts = require "policy.parts"
local read = require "keepalived.read"
local words = require "keepalived.words"
local targets = loader.part "keepalived.targets"

-- The end of this file replaces these two globals.
local native_virtual_server = virtual_server
local native_real_server = real_server

local SCHEDULER_FLAGS = { "sh_port", "sh_fallback", "mh_port", "mh_fallback", "flag_1", "flag_2", "flag_3" }

-- These words determine each field of a virtual or real server.
local SOURCES = {
  scheduler = { "lb_algo" },
  scheduler_flags = SCHEDULER_FLAGS,
  forward = { "lb_kind" },
  tunnel = { "lb_kind" },
  family = { "ip_family" },
  one_packet = { "ops" },
  persistence = { "persistence_timeout" },
  persistence_netmask = { "persistence_granularity" },
  pe = { "persistence_engine" },
  upper_threshold = { "uthreshold" },
  lower_threshold = { "lthreshold" },
  policy = {
    "quorum", "hysteresis", "quorum_up", "quorum_down", "sorry_server", "sorry_server_inhibit", "healthcheck",
  },
}

---@class keepalived.Service what the servers, the policy and the hooks of one virtual server share
---@field values keepalived.Values its words
---@field addr string? nil for a firewall mark
---@field inhibited table<string, boolean> inhibit_on_failure of the real servers that set it, by address
---@field server_hooks table<string, keepalived.ServerHooks> by address
---@field healthy luavs.Member[]? the last result of healthcheck

---@param values keepalived.Values
---@param addr string?
---@return keepalived.Service
local function new_service(values, addr)
  return { values = values, addr = addr, inhibited = {}, server_hooks = {} }
end

-- Real servers ----------------------------------------------------------------------------------

---Returns the address at which the kernel reaches a server. Only NAT can change the port of a packet. With DR and TUN,
---and for a server without a port, it is that of the virtual server.
---@param service keepalived.Service
---@param addr string
---@param own_method keepalived.Forwarding?
---@return string
local function destination(service, addr, own_method)
  local ip, port = addr:match("^(.*):(%d+)$")
  if not ip then return addr end

  local method = own_method or service.values.lb_kind
  local is_nat = not method or method.forward == "nat"
  if is_nat and port ~= "0" then return addr end

  local service_port = service.addr and service.addr:match(":(%d+)$")
  return ip .. ":" .. (service_port or "0")
end

---Declares a real server, and records its hooks and its inhibit_on_failure in the service.
---@param service keepalived.Service
---@param block keepalived.Block
---@return luavs.RealServer
local function declare_server(service, block)
  local contents = read.contents(block, words.real_server)
  local values = contents.values
  local addr = destination(service, block.addr, values.lb_kind)

  -- Checkers use the port that is written, even if clients reach another.
  local written_port = addr ~= block.addr and tonumber(block.addr:match(":(%d+)$"))
  if written_port and written_port > 0 then values.checked_port = written_port end
  local checks, is_alpha = checks_of(contents.blocks, values, service.values)
  for _, native in ipairs(values.check or {}) do checks[#checks + 1] = native end

  local method = values.lb_kind or {}
  local fields = {
    name = values.name,
    weight = values.weight or service.values.weight,
    forward = method.forward,
    tunnel = method.tunnel,
    upper_threshold = values.uthreshold,
    lower_threshold = values.lthreshold,
  }
  if #checks > 0 or values.check then fields.check = checks end
  read.overlay(contents, fields, SOURCES)
  local with_fields = read.declare(contents, native_real_server, addr)
  local rs = with_fields(fields)

  service.inhibited[rs.addr] = values.inhibit_on_failure
  local up, down = values.notify_up, values.notify_down
  if up or down then service.server_hooks[rs.addr] = { notify_up = up, notify_down = down, is_alpha = is_alpha } end
  return rs
end

-- Hooks -----------------------------------------------------------------------------------------

---Reports whether quorum_up runs at the start, before any check; see hooks.assume_quorum.
---@param service keepalived.Service
---@return boolean?
local function assumes_quorum(service)
  return service.addr and service.values.ha_suspend and not service.values.alpha
end

---@param service keepalived.Service
---@return keepalived.Runner
---@return keepalived.TakeOver? take_over nil unless hooks can wait
local function runner_of(service)
  local vip = service.addr and service.addr:match("^%[?(.-)%]?:%d+$")
  if not vip or not service.values.ha_suspend then return hooks.immediately end

  local function is_alpha(subject)
    if service.values.alpha then return true end
    local server = service.server_hooks[subject]
    return server and server.is_alpha
  end
  return hooks.while_holding(vip, is_alpha)
end

---@param service keepalived.Service
---@return keepalived.HookFinder
local function hook_finder(service)
  return function(subject, is_up)
    local server = service.server_hooks[subject] or {}
    local up, down = server.notify_up, server.notify_down
    if subject == hooks.QUORUM then up, down = service.values.quorum_up, service.values.quorum_down end
    if is_up then return up end
    return down
  end
end

---Registers the hooks for the start and the end of the policy.
---@param service keepalived.Service
---@param vs luavs.VirtualServer
---@param run keepalived.Runner
local function add_lifecycle_hooks(service, vs, run)
  if next(service.server_hooks) then hooks.at_start(run, vs, service.server_hooks) end
  if assumes_quorum(service) then hooks.assume_quorum(vs, service.values.quorum_up) end
  if service.values.omega then hooks.at_stop(vs, service.values.quorum_down, service.server_hooks) end
end

-- The policy ------------------------------------------------------------------------------------

---@param service keepalived.Service
---@return luavs.Member?
local function sorry_server_of(service)
  if not service.values.sorry_server then return nil end
  local method = service.values.sorry_server_lvs_method
  local addr = destination(service, service.values.sorry_server, method)
  if not method then return addr end
  return { addr, forward = method.forward, tunnel = method.tunnel }
end

---Regularly calls healthcheck, a function that gets the virtual server and its servers, and returns the healthy ones.
---@param service keepalived.Service
---@param vs luavs.VirtualServer
local function schedule_healthcheck(service, vs)
  local function run()
    local healthy = service.values.healthcheck(vs, vs.servers)
    service.healthy = parts.without_nils(healthy)
    vs:decide()
  end
  on({ "start", "reload" }, run)
  every(service.values.delay_loop or words.DEFAULT_DELAY_LOOP, run)
end

---Returns a policy that uses the result of healthcheck, once there is one. Servers that a checker has found down stay
---out of rotation.
---@param service keepalived.Service
---@param base luavs.Policy
---@param sorry_server luavs.Member?
---@return luavs.Policy
local function with_healthcheck(service, base, sorry_server)
  local function decide(vs)
    if not service.healthy then return base.decide(vs) end
    local list = parts.split(service.healthy, function(item)
      local rs = vs:find(parts.address(item))
      return not rs or rs.state ~= "down"
    end)
    if #list == 0 then return { sorry_server }, { quorum = "lost" } end
    return list, { quorum = "gained" }
  end
  return { decide = decide, adds = base.adds, check = base.check, on = base.on }
end

---Returns a policy in which the servers with inhibit_on_failure stay with weight 0 while they are down.
---@param service keepalived.Service
---@param base luavs.AnyPolicy
---@return luavs.Policy
local function with_inhibition(service, base)
  local function is_inhibited(rs)
    local own_setting = service.inhibited[rs.addr]
    if own_setting == nil then return service.values.inhibit_on_failure end
    return own_setting
  end
  return parts.over(base, function(list, vs) return parts.rest_at_zero(list, vs.servers, is_inhibited) end)
end

---@param service keepalived.Service
---@param run keepalived.Runner
---@return luavs.Policy
local function policy_of(service, run)
  local values = service.values
  local settings = {
    quorum = values.quorum,
    hysteresis = values.hysteresis,
    sorry_server = sorry_server_of(service),
    sorry_server_inhibit = values.sorry_server_inhibit,
  }
  -- The runner needs both events even if only one has a hook, because they can undo each other.
  if values.quorum_up or values.quorum_down then
    settings.quorum_up = hooks.of_quorum(run, values.quorum_up, assumes_quorum(service))
    settings.quorum_down = hooks.of_quorum(run, values.quorum_down, assumes_quorum(service))
  end

  local base = policy.keepalived(settings)
  if values.healthcheck then return with_healthcheck(service, base, settings.sorry_server) end
  return base
end

-- Virtual servers -------------------------------------------------------------------------------

---@param values keepalived.Values
---@return string[]?
local function scheduler_flags_of(values)
  local flags = {}
  for _, word in ipairs(SCHEDULER_FLAGS) do
    if values[word] then flags[#flags + 1] = word:gsub("_", "-") end
  end
  if #flags == 0 then return nil end
  table.sort(flags)
  return flags
end

---@param values keepalived.Values
---@return integer? seconds
local function persistence_of(values)
  local timeout = values.persistence_timeout or 0
  if timeout > 0 then return timeout end
  if values.persistence_granularity then return words.DEFAULT_PERSISTENCE end
end

---Returns the address family for a firewall mark: ip_family, or else that of the first real server.
---@param contents keepalived.Contents
---@return string?
local function family_of(contents)
  if contents.values.ip_family then return contents.values.ip_family end
  local first_server = contents.blocks[1]
  if first_server and first_server.addr:find("^%[") then return "inet6" end
end

---Converts the words of a virtual server to native fields, apart from its policy and its servers.
---@param contents keepalived.Contents
---@param target keepalived.Target
---@return luavs.ServiceFields
local function service_fields(contents, target)
  local values = contents.values
  local method = values.lb_kind or {}
  local fields = {
    name = values.name,
    scheduler = values.lb_algo,
    scheduler_flags = scheduler_flags_of(values),
    one_packet = values.ops,
    forward = method.forward,
    tunnel = method.tunnel,
    pe = values.persistence_engine,
    sorry_page = values.sorry_page,
    sorry_redirect = values.sorry_redirect,
    persistence = persistence_of(values),
    persistence_netmask = values.persistence_granularity,
  }
  if target.fwmark then
    fields.fwmark = target.fwmark
    fields.family = target.family or family_of(contents)
  elseif values.protocol then
    fields.protocol = values.protocol:lower()
  end
  return fields
end

---@param contents keepalived.Contents
local function warn_of_unused_weight(contents)
  local weight = contents.values.weight or 1
  if weight == 1 or not contents.native.servers_from then return end
  local message = "weight %d does not apply to the servers of servers_from: they have the weight in their list, or 1"
  loader.advise(contents.block.at, message:format(weight))
end

---@param block keepalived.Block
---@param target keepalived.Target
---@return luavs.VirtualServer
local function declare_service(block, target)
  local contents = read.contents(block, words.virtual_server)
  local service = new_service(contents.values, target.addr)
  local run, take_over = runner_of(service)

  local fields = service_fields(contents, target)
  fields.policy = policy_of(service, run)
  read.overlay(contents, fields, SOURCES)
  warn_of_unused_weight(contents)
  for i, server_block in ipairs(contents.blocks) do fields[i] = declare_server(service, server_block) end

  local may_inhibit = service.values.inhibit_on_failure or next(service.inhibited)
  if may_inhibit or not contents.native.policy then fields.policy = with_inhibition(service, fields.policy) end
  local own_handlers = fields.on or {}
  if next(service.server_hooks) and type(own_handlers) == "table" then
    fields.on = hooks.of_servers(run, service.server_hooks, own_handlers)
  end

  local vs
  if target.addr then
    local with_fields = read.declare(contents, native_virtual_server, target.addr)
    vs = with_fields(fields)
  else
    vs = read.declare(contents, native_virtual_server, fields)
  end

  if take_over then take_over(vs, hook_finder(service)) end
  add_lifecycle_hooks(service, vs, run)
  if service.values.healthcheck then schedule_healthcheck(service, vs) end
  return vs
end

---Declares a virtual server for each target of a line or of a group, and returns the last one.
---@param block keepalived.Block
---@param where string a line, or "group NAME"
---@return luavs.VirtualServer?
local function declare_services(block, where)
  local last
  for _, target in ipairs(targets.of(where, block.at)) do last = declare_service(block, target) or last end
  return last
end

-- The global functions --------------------------------------------------------------------------

---@param where string|table a table is the block of a firewall mark
local function virtual_server_block(where)
  local at = loader.caller()
  if type(where) == "table" and where.fwmark then
    local block = read.block("virtual_server", at, where)
    return declare_service(block, { fwmark = where.fwmark })
  end
  if type(where) ~= "string" then
    error('virtual_server: want an address and port such as "10.0.0.1 80", "fwmark 7" or "group NAME", got '
      .. read.show(where), 2)
  end

  local message = ("virtual_server %q has no table: write virtual_server %q { ... }"):format(where, where)
  loader.expect(at, message)
  return function(fields)
    loader.use(at)
    local block = read.block("virtual_server", at, fields)
    return declare_services(block, where)
  end
end

-- The table of a real server is optional, so real_server "ADDR" returns a block that can be called with one.
local ServerBlock = {}

---@param fields table
---@return keepalived.Block
function ServerBlock:__call(fields)
  self.fields = loader.place(fields)
  return self
end

---LuaVS calls this for a block in a declaration that has no words, such as a monitor.
---@return luavs.RealServer
function ServerBlock:__server()
  loader.use(self.at)
  return declare_server(new_service({}), self)
end

---@param where string
---@return keepalived.Block
local function real_server_block(where)
  local block = read.block("real_server", loader.caller(), {})
  block.addr = words.endpoint(where)
  if not block.addr then
    error('real_server: want an address and port such as "192.168.0.1 80", got ' .. read.show(where), 2)
  end
  loader.expect(block.at, "real_server " .. block.addr .. " does not belong to a virtual server")
  return setmetatable(block, ServerBlock)
end

---Defines a global function, or replaces that of LuaVS.
---@param name string
---@param f function
local function define_global(name, f) rawset(_G, name, loader.guard(name, f)) end

---@param kind string
local function define_inner_block(kind)
  define_global(kind, function(fields) return read.part(kind, loader.caller(), fields or {}) end)
end

---Defines a function for each word of a block. A global that exists, such as check or type, keeps its meaning unless it
---is listed as an alias.
---@param known keepalived.Words
local function define_words(known)
  for alias in pairs(known[read.aliases] or {}) do rawset(_G, alias, read.word(alias)) end
  for name in pairs(known) do
    if name ~= read.aliases and not rawget(_G, name) then rawset(_G, name, read.word(name)) end
  end
end

define_global("virtual_server", virtual_server_block)
define_global("virtual_server_group", targets.group_block)
define_global("real_server", real_server_block)
for kind in pairs(words.checkers) do define_inner_block(kind) end
for _, kind in ipairs { "BFD_CHECK", "FILE_CHECK", "host" } do define_inner_block(kind) end

-- The name url is both a block and a module of LuaVS.
rawset(_G, "url", setmetatable({}, {
  __index = url,
  __call = function(_, fields, surplus)
    if surplus ~= nil then loader.mistake(loader.caller(), "url: takes only 1 argument") end
    return read.part("url", loader.caller(), fields)
  end,
}))

define_words(words.virtual_server)
define_words(words.real_server)
define_words(words.url)
for _, known in pairs(words.checkers) do define_words(known) end

for name, advice in pairs(words.elsewhere) do
  rawset(_G, name, function()
    loader.mistake(loader.caller(), name .. ": " .. advice)
    return function() end -- accepts the table after a name
  end)
end
