-- keepalived.hooks: runs notify_up, notify_down, quorum_up and quorum_down when keepalived would.
local _, loader = ...
local scripts = require "keepalived.scripts"

local HOOK_WAIT = "5s" -- a program that takes longer keeps running, but no longer delays later events
local POLL = "500ms"

---@alias keepalived.Hook keepalived.Command|fun(ev: luavs.Event)
---@alias keepalived.ServerHooks { notify_up?: keepalived.Hook, notify_down?: keepalived.Hook, is_alpha: boolean }
---@alias keepalived.Runner fun(subject: string, is_up: boolean, hook: keepalived.Hook?, ev: luavs.Event)
---@alias keepalived.HookFinder fun(subject: string, is_up: boolean): keepalived.Hook?
---@alias keepalived.TakeOver fun(vs: luavs.VirtualServer, hook_of: keepalived.HookFinder)

local hooks = {}

-- The subject of quorum_up and quorum_down. That of any other hook is the address of its server.
hooks.QUORUM = "quorum"

---Runs a program that has a timeout of its own, and stops it after that.
---@param hook keepalived.Command
local function run_limited(hook)
  local res, err = exec.run(loader.queued(hook))
  if not res then error(err, 0) end
  if res.ok then return end
  -- The error reaches notifiers, and the output may have a password.
  log.error("program failed", { program = hook[1], output = res.stderr, fix = "run the program by hand as its user" })
  error(("%s: exit code %d"):format(hook[1], res.code), 0)
end

---Runs a hook, if there is one. A failure within HOOK_WAIT raises an error, which the status shows.
---@param hook keepalived.Hook?
---@param ev luavs.Event
local function call(hook, ev)
  if not hook then return end
  if type(hook) == "function" then return hook(ev) end
  if hook.timeout then return run_limited(hook) end
  local ok, err = scripts.start(hook, HOOK_WAIT)
  if not ok then error(err, 0) end
end

---Like call, but an error is logged, so that other hooks still run.
---@param hook keepalived.Hook?
---@param ev luavs.Event
local function call_or_log(hook, ev)
  local ok, err = pcall(call, hook, ev)
  if not ok then log.error("keepalived: a hook failed", { event = ev.kind, err = tostring(err) }) end
end

---Runs each hook immediately.
---@type keepalived.Runner
function hooks.immediately(_, _, hook, ev) call(hook, ev) end

---@class keepalived.Change a change of a server or of the quorum, whose hook waits for the address
---@field is_up boolean
---@field hook keepalived.Hook?
---@field ev luavs.Event

---Returns the key under which a change waits in the store. Keys with this prefix are not shared with other directors.
---@param vs luavs.VirtualServer
---@param subject string
---@return string
local function key_of(vs, subject) return "keepalived.hooks " .. tostring(vs) .. " " .. subject end

---Returns a change that the previous version of the policy has saved, with the hook of this version. It returns nil if
---the server is gone.
---@param vs luavs.VirtualServer
---@param subject string
---@param hook_of keepalived.HookFinder
---@return keepalived.Change?
local function saved_change(vs, subject, hook_of)
  local saved = store.get(key_of(vs, subject))
  if not saved then return nil end
  local ev = { kind = saved.kind, service = vs, reason = saved.reason }
  if subject ~= hooks.QUORUM then
    ev.server = vs:find(subject)
    if not ev.server then return nil end
  end
  return { is_up = saved.is_up, hook = hook_of(subject, saved.is_up), ev = ev }
end

---Returns the runner for ha_suspend. While the director lacks the address, keepalived checks nothing. It then
---finds only the changes that have lasted, so two that undo each other run no hook. In alpha mode, each first
---result runs one.
---
---A reload repeats no event, so the changes also wait in the store. Call the second result once the virtual server is
---declared. It takes over those changes at a reload, and drops them at a start, as keepalived begins afresh then.
---@param ip string
---@param is_alpha fun(subject: string): boolean?
---@return keepalived.Runner
---@return keepalived.TakeOver
function hooks.while_holding(ip, is_alpha)
  ---@type table<string, keepalived.Change>
  local waiting = {} -- the latest change of each subject, which is the address of a server or hooks.QUORUM
  local is_watching, is_set_up = false, false

  local function forget(vs, subject)
    waiting[subject] = nil
    store.delete(key_of(vs, subject))
  end

  -- This task can outlast a reload, and must then leave the changes to the new version.
  local function run_when_held()
    while next(waiting) and not loader.replaced() do
      local subject, change = next(waiting)
      if loader.is_local(ip) then
        forget(change.ev.service, subject)
        call_or_log(change.hook, change.ev)
      else
        sleep(POLL)
      end
    end
    is_watching = false
  end

  local function hold_back(subject, change)
    local ev = change.ev
    waiting[subject] = change
    -- If the store is full, the change waits only until the next reload.
    store.set(key_of(ev.service, subject), { is_up = change.is_up, kind = ev.kind, reason = ev.reason })
    if not is_watching then
      is_watching = true
      spawn(run_when_held)
    end
  end

  local function run(subject, is_up, hook, ev)
    -- An event can overtake the handler of "start" or "reload", which decides whether a stored change counts.
    while not is_set_up and store.get(key_of(ev.service, subject)) do sleep(POLL) end

    local earlier = waiting[subject]
    local undoes_earlier = earlier and earlier.is_up ~= is_up
    if undoes_earlier and not is_alpha(subject) then
      forget(ev.service, subject)
    elseif not earlier and loader.is_local(ip) then
      call(hook, ev)
    else
      hold_back(subject, { is_up = is_up, hook = hook, ev = ev })
    end
  end

  local function take_over(vs, hook_of)
    local prefix = key_of(vs, "")
    on({ "start", "reload" }, function(ev)
      for _, key in ipairs(store.keys(prefix)) do
        local subject = key:sub(#prefix + 1)
        local change = waiting[subject]
        if not change and ev.kind == "reload" then change = saved_change(vs, subject, hook_of) end
        if change then
          hold_back(subject, change)
        else
          forget(vs, subject)
        end
      end
      is_set_up = true
    end)
  end

  return run, take_over
end

---Returns the handler for quorum_up or quorum_down of a virtual server.
---@param run keepalived.Runner
---@param hook? keepalived.Hook
---@param is_assumed? boolean hooks.assume_quorum has taken the place of the event quorum_found
---@return fun(ev: luavs.Event)
function hooks.of_quorum(run, hook, is_assumed)
  return function(ev)
    if ev.kind == "quorum_found" and is_assumed then return end
    local is_up = ev.kind ~= "quorum_lost"
    run(hooks.QUORUM, is_up, hook, ev)
  end
end

---Runs quorum_up at the start, for which keepalived needs no check unless it is in alpha mode. The hook may add the
---address for which ha_suspend waits.
---@param vs luavs.VirtualServer
---@param quorum_up? keepalived.Hook
function hooks.assume_quorum(vs, quorum_up)
  on("start", function() call(quorum_up, { kind = "quorum_found", service = vs, reason = "the policy starts" }) end)
end

---Waits until a server that starts as down has failed a check, which it returns, or is in another state.
---@param rs luavs.RealServer
---@return luavs.CheckState?
local function first_failure(rs)
  while rs.state == "down" or rs.state == "unknown" do
    for _, state in ipairs(rs.checks) do
      if state.outcome == "fail" then return state end
    end
    sleep(POLL)
  end
end

---In alpha mode, keepalived runs notify_down for a server that fails its first check. That is no event, because the
---server was down already.
---@param run keepalived.Runner
---@param vs luavs.VirtualServer
---@param servers table<string, keepalived.ServerHooks> by address
function hooks.at_start(run, vs, servers)
  local function watch(rs, hook)
    local failure = first_failure(rs)
    if failure then run(rs.addr, false, hook, { kind = "down", service = vs, server = rs, reason = failure.reason }) end
  end
  on("start", function()
    for _, rs in ipairs(vs.servers) do
      local server = servers[rs.addr]
      if server and server.is_alpha and server.notify_down then spawn(watch, rs, server.notify_down) end
    end
  end)
end

---Returns a handler that calls the policy's own one too, even after an error.
---@param own any a value other than a function is left for virtual_server to validate
---@param handler fun(ev: luavs.Event)
---@return any
local function before(own, handler)
  if type(own) ~= "function" then return own or handler end
  return function(ev)
    local ok, err = pcall(handler, ev)
    own(ev)
    if not ok then error(err, 0) end
  end
end

---Returns the field on of a virtual server, with notify_up and notify_down of its real servers. keepalived assumes
---that a server is up at the start, or down in alpha mode, and runs no hook for that.
---@param run keepalived.Runner
---@param servers table<string, keepalived.ServerHooks> by address
---@param own? luavs.Handlers
---@return luavs.Handlers
function hooks.of_servers(run, servers, own)
  local handlers = {}
  for kind, handler in pairs(own or {}) do handlers[kind] = handler end
  handlers.up = before(handlers.up, function(ev)
    local server = servers[ev.server.addr]
    if not server then return end
    local was_assumed = ev.old == "unknown" and not server.is_alpha
    if not was_assumed then run(ev.server.addr, true, server.notify_up, ev) end
  end)
  handlers.down = before(handlers.down, function(ev)
    local server = servers[ev.server.addr]
    if not server then return end
    local was_assumed = ev.old == "unknown" and server.is_alpha
    if not was_assumed then run(ev.server.addr, false, server.notify_down, ev) end
  end)
  return handlers
end

---Calls a function when LuaVS ends, or adds a program to a list.
---@param hook keepalived.Hook
---@param ev luavs.Event
---@param programs keepalived.Command[]
local function call_at_end(hook, ev, programs)
  if type(hook) == "function" then
    ev.reason = "the policy ends"
    call_or_log(hook, ev)
  else
    table.insert(programs, hook)
  end
end

---omega: when LuaVS ends, runs notify_down and quorum_down for what is up.
---@param vs luavs.VirtualServer
---@param quorum_down? keepalived.Hook
---@param servers table<string, keepalived.ServerHooks> by address
function hooks.at_stop(vs, quorum_down, servers)
  scripts.at_stop(function()
    local programs = {}
    for _, rs in ipairs(vs:up()) do
      local hook = servers[rs.addr] and servers[rs.addr].notify_down
      if hook then call_at_end(hook, { kind = "down", service = vs, server = rs }, programs) end
    end
    if quorum_down and vs.quorum == "gained" then
      call_at_end(quorum_down, { kind = "quorum_lost", service = vs }, programs)
    end
    return programs
  end)
end

return hooks
