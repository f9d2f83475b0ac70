-- remedy: repairs servers that have failed, but not too often and not too many at a time.
--
--   on("down", remedy {
--     per     = "machine",               -- the ports of one IP share the limits; "server" by default
--     max     = 3, within = "1h",        -- at most this many runs for one server or machine
--     retry   = true,                    -- after giving up, it starts over once within has passed
--     backoff = "1m",                    -- the pause after a run, doubled after each further one
--     grace   = "1m",                    -- the time to start for a server that was added, resumed or repaired
--     at_once = 1,                       -- how many servers it may repair at the same time
--     settle  = "1m",                    -- after this time healthy, the server's runs are forgotten
--     once    = true,                    -- only on the director in charge, not on each
--     except  = backup,                  -- it waits inside this window; during is the opposite
--     only_if = function(ev) return ev.server.inactive_connections > 500 end,
--     function(ev)
--       local command = ev.attempt < 3 and "systemctl restart httpd" or "reboot"
--       local run = try(exec.run { "ssh", ev.server.ip, "sudo", command, timeout = "30s" })
--       assert(run.ok, run.stderr)
--     end,
--   })
--
-- An event only opens a case. One task then looks at each case every second, and decides by what is
-- true at that moment: has the server failed, and may it be repaired? The number of runs survives a
-- reload and a restart.
local _, loader = ...
local Saved = loader.part "remedy.saved"

local LOOK_EVERY = 1 -- seconds between two looks at the cases
local LOOK_AGAIN = 0.1 -- the same while the policy has yet to decide on a server
local ASK_EVERY = 5 -- seconds between two calls of only_if, and between two searches for failed servers
local BATCH = 100 -- cases between two waits, to stay within the time budget

---@class luavs.remedy.Alarm an event that may need a repair
---@field ev luavs.Event
---@field server luavs.RealServer?
---@field state string? of the server, by the event
---@field answered boolean? it has had its run, or will get none
---@field skipped string? why it last got no run
---@field ask_at number? when only_if may be asked again
---@field orphaned_at number? when its server, a replica, was last seen without its primary

---@class luavs.remedy.Case a server or machine, with its limits
---@field name string
---@field alarms luavs.remedy.Alarm[]
---@field runs number[] when they began
---@field rest_until number
---@field recovers_until number? when it has had its time to recover from its last repair
---@field well_since number?
---@field gave_up boolean?
---@field has_server boolean?
---@field service luavs.VirtualServer? with once, the director in charge of it runs the remedy
---@field is_running boolean?
---@field is_changed boolean? since it was saved
---@field expires number? of its saved form

local function always() return true end

---For each event that reports a state, whether that state lasts.
---@type table<string, fun(alarm: luavs.remedy.Alarm, now: table?): boolean?>
local LASTS = {
  down = function(_, now) return now and now.health ~= "up" end,
  up = function(_, now) return now and now.state == "up" end,
  suspect = function(alarm, now) return not alarm.answered and now and now.suspect end,
  quorum_lost = function(alarm) return not alarm.answered and alarm.ev.service.quorum == "lost" end,
}

---@param alarm luavs.remedy.Alarm
---@param now table? the assessment of its server
local function lasts(alarm, now)
  if LASTS[alarm.ev.kind] then return LASTS[alarm.ev.kind](alarm, now) end
  return not alarm.answered or now and now.state == alarm.state
end

---Reports whether an alarm calls for a repair now. That of a healthy replica lasts, but does not, and neither does
---that of a server whose own checks pass.
---@param alarm luavs.remedy.Alarm
---@param now table?
local function is_acute(alarm, now) return lasts(alarm, now) and (alarm.ev.kind ~= "down" or now.failed and not now.disputed) end

---@param alarm luavs.remedy.Alarm
local function assess(alarm) return alarm.server and loader.assess(alarm.server) end

---Gives up on an event that reports no state, because it cannot be asked about later.
---@param alarm luavs.remedy.Alarm
local function dismiss(alarm) alarm.answered = alarm.answered or not LASTS[alarm.ev.kind] end

---Records why an alarm gets no run, once for each reason.
---@param alarm luavs.remedy.Alarm
---@param reason string
local function skip(alarm, reason)
  dismiss(alarm)
  if alarm.skipped == reason then return end
  alarm.skipped = reason
  loader.record(alarm.ev, "remedy_skipped", reason)
end

---Returns who else is working on a server, or nil.
---@param now table? its assessment
---@param grace number
---@return string?
local function other_work(now, grace)
  if not now then return nil end
  if now.kept_out_by then return "it is kept out by " .. now.kept_out_by end
  if now.awaited then return "a roll is waiting for it" end
  if now.started_ago and now.started_ago < grace then return "it was just added or resumed, and gets time to start" end
end

---Reports whether this is the only server that gets clients.
---@param rs luavs.RealServer
---@return boolean
local function is_last_in_rotation(rs)
  if not rs.serving then return false end
  for _, m in ipairs(rs.service.members) do
    if m.serving and m.addr ~= rs.addr then return false end
  end
  return true
end

---Reports whether a case has a failed server that a policy such as panic keeps in rotation, in any virtual server.
---@param case luavs.remedy.Case
---@return boolean
local function has_clients(case)
  for _, alarm in ipairs(case.alarms) do
    local now = assess(alarm)
    if now and now.serving and now.failed then return true end
  end
  return false
end

---Reports whether a check of a server has failed, but not yet often enough to take it down.
---@param rs luavs.RealServer
---@return boolean
local function is_falling(rs)
  for _, c in ipairs(rs.checks) do
    if c.state == "up" and c.outcome == "fail" then return true end
  end
  return false
end

---Reports whether the failure of a former standby may only mean that its primary is unavailable: no server passes its checks,
---and either the standby still answers, or a roll is at another server.
---@param alarm luavs.remedy.Alarm
---@return boolean
local function is_orphaned(alarm)
  local is_rolled = false
  for _, rs in ipairs(alarm.server.service.servers) do
    local now = loader.assess(rs) or {}
    if now.state == "up" and not is_falling(rs) then return false end
    is_rolled = is_rolled or now.awaited
  end
  return is_rolled or loader.attempt(alarm.ev, 1).cause == "verdict"
end

---One call of remedy: its options o, its cases, how many runs are in progress, and the cases that may be recovering.
local Remedy = {}
Remedy.__index = Remedy

---Returns the virtual server whose director repairs the subject of an event. The same server may be behind VIPs with
---different masters, so the first virtual server that has it decides.
---@param ev luavs.Event
---@return luavs.VirtualServer?
function Remedy:deciding_service(ev)
  for _, rs in ipairs(ev.server and loader.machine(ev.server) or {}) do
    if self.o.per == "machine" or rs.addr == ev.server.addr then return rs.service end
  end
  return ev.service
end

---@param case luavs.remedy.Case
function Remedy:leads(case) return not self.o.once or loader.lead(self.number, case.service, always) end

---@param case luavs.remedy.Case
function Remedy:save(case)
  case.is_changed, case.saved_at = false, os.time()
  local is_found_again = self.patrols and #case.runs == 0 and not case.expires
  if is_found_again or not self:leads(case) then return end
  self.saved:write(case)
end

---@param case luavs.remedy.Case
function Remedy:restore(case)
  self.saved:restore(case)
  self.recovering[case] = case.recovers_until and true
end

---Adds an entry to the history of each server to which a run for an alarm applies.
---@param alarm luavs.remedy.Alarm
---@param kind string
---@param reason string
function Remedy:record(alarm, kind, reason)
  if not alarm.server or self.o.per ~= "machine" then return loader.record(alarm.ev, kind, reason) end
  for _, rs in ipairs(loader.machine(alarm.server)) do loader.record(alarm.ev, kind, reason, rs) end
end

---@param count integer
---@return string
local function attempts_text(count) return count == 1 and "1 attempt" or count .. " attempts" end

---Sets whether the remedy has given up on a case, which is a problem.
---@param case luavs.remedy.Case
---@param alarm luavs.remedy.Alarm? nil if it has not
function Remedy:set_gave_up(case, alarm)
  if alarm and not case.gave_up then
    log.error("remedy: run limit reached; giving up",
      { server = case.name, event = alarm.ev.kind, runs = #case.runs, within = self.o.within .. "s" })
    self:record(alarm, "remedy_skipped", "it has given up after " .. attempts_text(self.o.max))
  end
  local gave_up = alarm and true
  if gave_up ~= case.gave_up then case.gave_up, case.is_changed = gave_up, true end
  self:show(case, alarm)
end

---Raises the problem of a case for an alarm, or clears it.
---@param case luavs.remedy.Case
---@param alarm luavs.remedy.Alarm?
function Remedy:show(case, alarm)
  if case.shown == alarm then return end
  local function set(of, evidence) loader.problem("remedy-gave-up", of.server or of.ev.service, evidence, self.prefix) end
  if case.shown then set(case.shown, nil) end
  case.shown = alarm
  if alarm then set(alarm, "the remedy has given up after " .. attempts_text(self.o.max)) end
end

---Reports whether a case has had all of its runs.
---@param case luavs.remedy.Case
function Remedy:is_exhausted(case)
  while case.runs[1] and os.time() - case.runs[1] >= self.o.within do table.remove(case.runs, 1) end
  if case.gave_up then return not self.o.retry or #case.runs > 0 end
  return #case.runs >= self.o.max
end

---Begins the pause after a run, and the time to recover. The pause after the last one only shows whether it has helped.
---@param case luavs.remedy.Case
function Remedy:rest(case)
  local doublings = #case.runs < self.o.max and #case.runs - 1 or 0
  case.recovers_until = os.time() + self.o.grace
  case.rest_until = os.time() + self.o.backoff * 2 ^ doublings
  self:save(case)
end

---Runs the function once. It runs in a task of its own, so that its errors end nothing else.
---@param case luavs.remedy.Case
---@param alarm luavs.remedy.Alarm
---@param ev luavs.Event
function Remedy:run(case, alarm, ev)
  local o = self.o
  local function as_leader()
    local has_begun = false
    local ok, reason = loader.lead(self.number, case.service, function(token)
      has_begun = true
      o[1](ev, token)
    end)
    -- A failover just before the run is no fault of the function. The next director in charge continues the remedy.
    if not has_begun then return self:record(alarm, "remedy_skipped", reason) end
    assert(ok, reason)
  end
  self:rest(case) -- the run counts even if a reload cuts it off
  log.info("remedy", { server = case.name, event = ev.kind, run = #case.runs, of = o.max })
  self:record(alarm, "remedy", ("attempt %d of %s"):format(#case.runs, o.max))
  local task, was_cancelled = loader.repair(self.at, case.name, o.once and as_leader or o[1], ev)
  local ok, err = wait(task)
  if was_cancelled() then
    self:record(alarm, "remedy_failed", "an operator has cancelled it")
  else
    loader.ended(self.at, ev, case.name, not ok and err or nil)
    if not ok then self:record(alarm, "remedy_failed", err) end
  end
  alarm.answered, alarm.skipped = true, nil
  self.running, case.is_running = self.running - 1, false
  self:rest(case)
  self:wake()
end

---Returns why a repair would do harm now, or nil.
---@param alarm luavs.remedy.Alarm
---@return string?
function Remedy:harm(alarm)
  if not self.is_allowed() then return "a window suspends the remedy" end
  if not alarm.server then return nil end
  for _, rs in ipairs(self.o.per == "machine" and loader.machine(alarm.server) or { alarm.server }) do
    local work = alarm.ev.kind == "down" and other_work(loader.assess(rs), self.o.grace)
    if work then return rs.addr == alarm.server.addr and work or rs.addr .. " is on the same machine, and " .. work end
    if is_last_in_rotation(rs) then
      local reason = "no other server is in rotation in " .. rs.service.name
      if alarm.skipped ~= reason then
        log.warn("remedy: skipped; no other server is in rotation", { server = rs.addr, event = alarm.ev.kind })
      end
      return reason
    end
  end
end

---Returns why a case with clients must wait for others, or nil. Their functions may have returned before they are back.
---@param case luavs.remedy.Case
---@return string?
function Remedy:lack_of_capacity(case)
  local away = 0
  for other in pairs(self.recovering) do
    local is_back = other.well_since or #other.alarms == 0
    if not other.is_running and (is_back or os.time() >= other.recovers_until) then
      self.recovering[other] = nil
    elseif other ~= case then
      away = away + 1
      if away >= self.o.at_once then break end
    end
  end
  if away >= self.o.at_once and has_clients(case) then return "it gets clients, and another server is recovering from its repair" end
end

---Returns why a replica must be left to wait for its primary, or nil. That holds in all of its virtual servers.
---@param case luavs.remedy.Case
---@param rs luavs.RealServer?
---@return string?
function Remedy:lack_of_primary(case, rs)
  for _, alarm in ipairs(case.alarms) do
    if rs and alarm.ev.kind == "down" and alarm.server and alarm.server.addr == rs.addr and alarm.server.was_standby then
      if is_orphaned(alarm) then
        alarm.orphaned_at = os.time()
        return "it is a replica, and its primary is unavailable"
      end
      if alarm.orphaned_at and os.time() - alarm.orphaned_at < self.o.grace then return "it gets time to reconnect to its primary" end
    end
  end
end

---Returns why only_if forbids a run, or nil. Like the function, it runs in a task of its own.
---@param case luavs.remedy.Case
---@param ev luavs.Event
---@return string?
function Remedy:veto(case, ev)
  if self.o.only_if == always then return nil end
  local ok, answer = wait(spawn(self.o.only_if, ev))
  if ok then return not answer and "the remedy's only_if does not apply to it" or nil end
  loader.ended(self.at, ev, case.name, answer)
  return "only_if has failed"
end

---Hints once at per = "machine" if another port of this machine has had a run too.
---@param rs luavs.RealServer?
function Remedy:hint_at_machine(rs)
  if not self.may_hint or not rs then return end
  for _, other in ipairs(loader.machine(rs)) do
    if self.may_hint and other.addr ~= rs.addr and self.cases[other.addr] and #self.cases[other.addr].runs > 0 then
      self.may_hint = false
      log.warn('remedy: repairing several ports of one machine; set per = "machine" to share the limits', { machine = rs.ip })
    end
  end
end

---Starts a run for an alarm unless something forbids it, and reports whether it did.
---@param case luavs.remedy.Case
---@param alarm luavs.remedy.Alarm
---@return boolean
function Remedy:try_run(case, alarm)
  if os.time() < (alarm.ask_at or 0) then return false end
  local ev = loader.attempt(alarm.ev, #case.runs + 1)
  local function harm() return self:harm(alarm) or self:lack_of_primary(case, alarm.server) or self:lack_of_capacity(case) end
  local reason = harm() or self:veto(case, ev) or harm() -- only_if may take long
  if reason then
    alarm.ask_at = os.time() + ASK_EVERY
    skip(alarm, reason)
    return false
  end
  local now = assess(alarm)
  if not is_acute(alarm, now) or now and now.undecided then return false end
  self:hint_at_machine(alarm.server)
  case.runs[#case.runs + 1] = os.time()
  self.recovering[case] = true
  self.running, case.is_running = self.running + 1, true
  spawn(self.run, self, case, alarm, ev)
  return true
end

---Drops the alarms that are over. It returns those that call for a repair, or nil if it is too early to tell.
---@param case luavs.remedy.Case
---@return luavs.remedy.Alarm[]?
function Remedy:triage(case)
  local lasting, acute, is_open = {}, {}, false
  for _, alarm in ipairs(case.alarms) do
    local now = assess(alarm)
    if lasts(alarm, now) then
      lasting[#lasting + 1] = alarm
      if is_acute(alarm, now) then acute[#acute + 1] = alarm else alarm.skipped = nil end
      if now and now.undecided then is_open, self.pause = true, math.min(self.pause, LOOK_AGAIN) end
      if now and now.health == "unknown" and alarm.ev.kind == "down" then is_open = true end
    end
  end
  case.is_changed = case.is_changed or #lasting < #case.alarms
  case.alarms = lasting
  return not is_open and acute or nil
end

---Returns the alarms whose servers nobody else is working on.
---@param alarms luavs.remedy.Alarm[]
---@return luavs.remedy.Alarm[]
function Remedy:unattended(alarms)
  local left = {}
  for _, alarm in ipairs(alarms) do
    local work = alarm.ev.kind == "down" and other_work(assess(alarm), self.o.grace)
    if work then skip(alarm, work) else left[#left + 1] = alarm end
  end
  return left
end

---Notes since when a case is healthy, and forgets its runs if it fails only after it has settled.
---@param case luavs.remedy.Case
---@param is_well boolean
function Remedy:note_health(case, is_well)
  if not case.has_server or is_well == (case.well_since ~= nil) then return end
  if not is_well and os.time() - case.well_since >= self.o.settle then case.runs, case.rest_until = {}, 0 end
  case.well_since, case.is_changed = is_well and os.time() or nil, true
end

---Does for a case what is due now.
---@param case luavs.remedy.Case
function Remedy:attend(case)
  local acute = self:triage(case)
  if not acute then return end
  if #acute > 0 and not self:leads(case) then
    for _, alarm in ipairs(acute) do alarm.answered = true end
    return self:show(case, nil)
  end
  if self.o.once then self:restore(case) end
  self:note_health(case, #acute == 0)
  acute = self:unattended(acute)
  if #acute == 0 then return self:set_gave_up(case, nil) end
  if os.time() < case.rest_until then return end
  if self:is_exhausted(case) then
    for _, alarm in ipairs(acute) do dismiss(alarm) end
    return self:set_gave_up(case, acute[1])
  end
  self:set_gave_up(case, nil)
  for _, alarm in ipairs(acute) do
    if self.running >= self.o.at_once or self:try_run(case, alarm) then return end
  end
end

---Looks at each case once, oldest first, and closes those without alarms.
function Remedy:look()
  local i, looked = 1, 0
  while self.queue[i] do
    local case = self.queue[i]
    if not case.is_running then self:attend(case) end
    if case.is_changed or Saved.is_ageing(case) then self:save(case) end
    if #case.alarms == 0 and not case.is_running then
      self.cases[case.name] = nil
      table.remove(self.queue, i)
    else
      i = i + 1
    end
    looked = looked + 1
    if looked % BATCH == 0 then sleep(0) end
  end
end

function Remedy:work()
  while #self.queue > 0 do
    self.pause = LOOK_EVERY
    self:look()
    if #self.queue > 0 then
      self.nap = spawn(sleep, self.pause)
      wait(self.nap)
    end
  end
  self.worker = nil
end

---Makes the worker look now, or again if it is looking.
function Remedy:wake()
  self.pause = 0
  if self.nap then self.nap:cancel() end
  if #self.queue > 0 and (not self.worker or self.worker.done) then self.worker = spawn(self.work, self) end
end

---Opens a case for an event, or adds it to the open one.
---@param ev luavs.Event
function Remedy:open(ev)
  local rs = ev.server
  local name = rs and self.o.per == "machine" and rs.ip or (rs or ev.service or { addr = "policy" }).addr or "firewall mark"
  local case = self.cases[name]
  if not case then
    case = { name = name, alarms = {}, runs = {}, rest_until = 0, saved_at = os.time(), has_server = rs ~= nil }
    self.cases[name], self.queue[#self.queue + 1] = case, case
    case.service = self.o.once and self:deciding_service(ev) or nil
    self:restore(case)
  end
  for _, alarm in ipairs(case.alarms) do
    if alarm.ev.kind == ev.kind and alarm.server == rs and (not rs or alarm.server.service == rs.service) then return end
  end
  case.alarms[#case.alarms + 1], case.is_changed = { ev = ev, server = rs, state = rs and ev.new }, true
  self:wake()
end

---Finds the failures that no event reports: those from before a reload or restart, and of servers that start as down.
function Remedy:patrol()
  while true do
    for i, ev in ipairs(loader.failures(self.handle) or {}) do
      self:open(ev)
      if i % BATCH == 0 then sleep(0) end
    end
    sleep(ASK_EVERY)
  end
end

---Goes on with the cases that a reload or a restart has cut off.
function Remedy:go_on()
  self.patrols = loader.failures(self.handle) ~= nil
  self.saved:each_event(function(ev) self:open(ev) end)
  if self.patrols then spawn(self.patrol, self) end
end

local made = { count = 0 } -- numbers the remedies of a policy

---@param given luavs.Remedy
---@return fun(ev: luavs.Event)
return function(given)
  loader.set(made, "count", made.count + 1)
  local at = loader.caller()
  local o = options("remedy", given, {
    always, per = { "server", "machine" }, max = 3, within = "1h", retry = false, backoff = "1m", grace = "1m", at_once = 1,
    settle = "1m", only_if = always, once = false, during = false, except = false,
  })
  local prefix = (o.once and "remedy once/" or "remedy/") .. made.count .. "/" -- of its names in the store
  local self = setmetatable({
    o = o, at = at, number = made.count, cases = {}, queue = {}, running = 0, recovering = {},
    prefix = prefix, saved = Saved.new(prefix, o.within),
    is_allowed = loader.gate(at, { during = o.during or nil, except = o.except or nil }),
    may_hint = type(given) == "table" and given.per == nil,
  }, Remedy)
  function self.handle(ev) self:open(ev) end
  local runs_everywhere = o.only_if == always and type(given) == "table" and given.once == nil
  loader.note_remedy(at, self.handle, self.may_hint, runs_everywhere)

  local function go_on() self:go_on() end
  pcall(on, "start", go_on) -- fails for a remedy that is made later, which has nothing to go on with
  pcall(on, "reload", go_on)
  return self.handle
end
