-- keepalived.scripts: runs notify scripts when keepalived would, and with its arguments.
--
--   local scripts = require "keepalived.scripts"
--
--   vrrp "web" { ... }
--   scripts.instance "web" { notify_master = "/etc/keepalived/promote db", notify = "/etc/keepalived/tell" }
--   scripts.group "both" { "web", "db", notify_fault = { "/etc/keepalived/page", user = "ops" } }
--   scripts.daemon { startup_script = "/etc/keepalived/prepare" }
--
-- Scripts start in order, and none waits for another. Each runs to its end, even across a reload.
local _, loader = ...
local parts = require "policy.parts"
local words = require "keepalived.words"

---@alias keepalived.State "MASTER"|"BACKUP"|"FAULT"|"STOP"
---@alias keepalived.Command { [integer]: string, user?: string }
---@alias keepalived.Scripts table<string, keepalived.Command> by keyword

local NOTIFY_WORDS = { "notify_master", "notify_backup", "notify_fault", "notify_stop", "notify" }
local DAEMON_WORDS = { "startup_script", "shutdown_script" }
local GROUP_PRIORITY = 0 -- what keepalived passes for a group
local STOP_WAIT = "1s" -- as long as handlers of "stop" may take
local POLL = "50ms"

local scripts = {}

---Starts a program as soon as limits { processes } allows. A failure after the time to wait is logged.
---@param command keepalived.Command
---@param patience? luavs.duration how long to wait for its end
---@return true? ok
---@return string? reason
function scripts.start(command, patience)
  local call = loader.queued(command)
  call.wait = command.wait or patience
  call.timeout = nil
  return exec.start(call)
end

---@param command keepalived.Command
---@param patience? luavs.duration
local function start_or_log(command, patience)
  local ok, err = scripts.start(command, patience)
  if not ok then log.error("program failed", { err = tostring(err), fix = "run the program by hand as its user" }) end
end

---@type (fun(): keepalived.Command[])[]
local last_commands = {}

-- Runs the programs concurrently, or a slow one would use up the time of the others.
local function run_last_commands()
  local tasks = {}
  for _, commands in ipairs(last_commands) do
    for _, command in ipairs(commands()) do tasks[#tasks + 1] = spawn(start_or_log, command, STOP_WAIT) end
  end
  for _, task in ipairs(tasks) do wait(task) end
end

---Runs the programs that a function returns when the policy stops.
---@param commands fun(): keepalived.Command[]
function scripts.at_stop(commands)
  if #last_commands == 0 then on("stop", run_last_commands) end
  loader.set(last_commands, #last_commands + 1, commands)
end

---Reads one script, and reports if it is invalid or forbidden.
---@param at userdata the position of its table
---@param word string
---@param value any
---@return keepalived.Command?
local function read_script(at, word, value)
  local command, wanted = words.command(value)
  if not command then
    loader.mistake(at, word .. ": want " .. wanted, word)
    return nil
  end
  local forbidden = loader.forbidden(command)
  if forbidden then loader.mistake(at, word .. ": " .. forbidden, word) end
  return command
end

---Reads the scripts in a table, and reports its errors.
---@param at userdata the position of the table
---@param fields table
---@param known string[] keywords
---@return keepalived.Scripts
local function read_scripts(at, fields, known)
  local is_known, found = {}, {}
  for _, word in ipairs(known) do is_known[word] = true end
  for word, value in pairs(fields) do
    if is_known[word] then
      found[word] = read_script(at, word, value)
    elseif type(word) == "string" then
      loader.mistake(at, ("unknown keyword %q%s"):format(word, loader.hint(word, known)), word)
    end
  end
  return found
end

---Returns what keepalived runs for a state: the script of that state, and then the general one.
---@param found keepalived.Scripts
---@param kind "INSTANCE"|"GROUP"
---@param name string
---@param state keepalived.State
---@param priority integer
---@return keepalived.Command[]
local function commands_for(found, kind, name, state, priority)
  local commands = { found["notify_" .. state:lower()] }
  if not found.notify then return commands end
  local general = {}
  for key, value in pairs(found.notify) do general[key] = value end
  for _, argument in ipairs { kind, name, state, tostring(priority) } do general[#general + 1] = argument end
  commands[#commands + 1] = general
  return commands
end

---Returns the states through which keepalived goes at an event.
---@param ev luavs.Event
---@return keepalived.State[]
local function states_at(ev)
  local vip = ev.vip
  if vip.stopping then return {} end -- the scripts of a master that is stopping get only STOP
  -- keepalived, too, waits for the first results, but a master's scripts must not be late.
  while not vip.fit and not vip.unfit and vip.state ~= "master" do
    sleep(POLL)
    if vip.state == "master" and ev.kind == "backup" then return {} end -- the next event has overtaken this one
  end
  if vip.unfit or ev.kind == "unfit" then return { "FAULT" } end
  if ev.kind == "fit" then return { "BACKUP", vip.state:upper() } end -- a director that is alone has stayed master
  return { ev.kind:upper() }
end

---Runs the scripts of an instance or a group whenever all its members have reached a new state.
---@param title string such as "INSTANCE web"
---@param members luavs.VIP[]
---@param commands fun(state: keepalived.State, is_first: boolean?): keepalived.Command[]
local function follow(title, members, commands)
  local announced -- the state whose scripts ran last
  -- This stores that state, which a reload must not repeat. Keys with this prefix are not shared with other directors.
  local key = "keepalived.scripts " .. title
  local is_set_up, is_reloaded = false, false
  local states = {} -- by member
  local is_member = {}
  for _, vip in ipairs(members) do is_member[vip.name] = true end

  local function all_are(state)
    for name in pairs(is_member) do
      if states[name] ~= state then return false end
    end
    return true
  end

  local function announce(state)
    -- An event can overtake the handlers of "start" and "reload", which decide whether the stored state counts.
    while not is_set_up and store.get(key) == state do sleep(POLL) end
    if state == announced or announced == "STOP" then return end
    local is_first = not announced and not is_reloaded
    announced = state
    store.set(key, state) -- if that fails, the scripts may run twice
    for _, command in ipairs(commands(state, is_first)) do start_or_log(command) end
  end

  local function handle(ev)
    if not is_member[ev.vip.name] then return end
    for _, state in ipairs(states_at(ev)) do
      states[ev.vip.name] = state
      if all_are(state) then announce(state) end
    end
  end

  for _, event in ipairs { "master", "backup", "unfit", "fit" } do on(event, handle) end
  on("start", function()
    if not announced then store.delete(key) end
    is_set_up = true
  end)
  on("reload", function()
    is_reloaded = true
    announced = announced or store.get(key)
    is_set_up = true
  end)
  scripts.at_stop(function()
    announced = "STOP"
    return commands("STOP")
  end)
end

---@param at userdata
---@param name string
---@return luavs.VIP?
local function declared(at, name)
  local vip = loader.vip(name)
  if not vip then loader.mistake(at, ("there is no vrrp %q above this line"):format(name)) end
  return vip
end

---Declares the notify scripts of a vrrp.
---@param name string
---@return fun(fields: table)
function scripts.instance(name)
  local at = loader.caller()
  loader.expect(at, ("scripts.instance %q has no table"):format(name))
  return function(fields)
    loader.use(at)
    local vip = declared(at, name)
    local found = read_scripts(at, fields, NOTIFY_WORDS)
    follow("INSTANCE " .. name, { vip }, function(state, is_first)
      local priority = vip.priority
      -- keepalived announces the first BACKUP before any weighted script has changed the priority.
      if is_first and state == "BACKUP" then priority = vip.base_priority end
      return commands_for(found, "INSTANCE", name, state, priority)
    end)
  end
end

---Declares the notify scripts of a group. The table begins with the names of its members.
---@param name string
---@return fun(fields: table)
function scripts.group(name)
  local at = loader.caller()
  loader.expect(at, ("scripts.group %q has no table"):format(name))
  return function(fields)
    loader.use(at)
    local found = read_scripts(at, fields, NOTIFY_WORDS)
    if #fields == 0 then loader.mistake(at, ("scripts.group %q: want the names of its vrrp first"):format(name)) end
    local members = {}
    for _, member in ipairs(parts.without_nils(fields)) do members[#members + 1] = declared(at, member) end
    follow("GROUP " .. name, members, function(state)
      return commands_for(found, "GROUP", name, state, GROUP_PRIORITY)
    end)
  end
end

---Declares the scripts for the start and the end of the policy.
---@param fields table
function scripts.daemon(fields)
  local found = read_scripts(loader.caller(), fields, DAEMON_WORDS)
  if found.startup_script then on("start", function() start_or_log(found.startup_script) end) end
  scripts.at_stop(function() return { found.shutdown_script } end)
end

return scripts
