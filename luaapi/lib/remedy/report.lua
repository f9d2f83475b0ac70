-- remedy.report: tells operators what a remedy does, through the log, the event history and the list of problems.
-- It is a part of remedy, and policies do not use it themselves.
local _, loader = ...

---@class luavs.remedy.Report
---@field o table the options of the remedy
---@field identity userdata that of the remedy
---@field id string? distinguishes its problems from those of other remedies for the same server
local Report = {}
Report.__index = Report

---@param o table
---@param identity userdata
---@return luavs.remedy.Report
function Report.new(o, identity)
  return setmetatable({ o = o, identity = identity }, Report)
end

---Adds an entry to the event history of each server that a run for an alarm affects.
---@param alarm luavs.remedy.Alarm
---@param kind "remedy"|"remedy_skipped"|"remedy_failed"
---@param reason string
function Report:record(alarm, kind, reason)
  local is_per_machine = self.o.per == "machine"
  -- The text of an error may name the virtual server of the event, which readers of the others need not know.
  local stays_in_service = kind == "remedy_failed" and not is_per_machine
  if not alarm.server or stays_in_service then
    loader.record(alarm.ev, kind, reason)
    return
  end
  local affected_servers = is_per_machine and loader.machine or loader.same_address
  for _, rs in ipairs(affected_servers(alarm.server)) do
    loader.record(alarm.ev, kind, reason, rs)
  end
end

---Says why an alarm gets no run now, unless the reason is the same as last time. Each alarm gets an entry in the event
---history, whereas the log has one line for the case.
---@param case luavs.remedy.Case
---@param alarm luavs.remedy.Alarm
---@param kind "remedy_waiting"|"remedy_skipped" the first is routine, and the second means that a run is forbidden
---@param reason string
---@param elsewhere string? the other virtual server that the reason refers to, which only the log may name
function Report.explain(case, alarm, kind, reason, elsewhere)
  if alarm.skip_reason == reason then return end
  if case.logged_reason ~= reason then
    log.info("remedy: waiting",
      { server = case.label, event = alarm.ev.kind, reason = reason, other_service = elsewhere })
  end
  case.logged_reason = reason
  alarm.skip_reason = reason
  loader.record(alarm.ev, kind, reason)
end

---@param time number
---@return string
local function time_text(time)
  return os.date("%Y-%m-%d %H:%M:%S %Z", math.ceil(time))
end

---Says when the backoff of a case ends, and what happens then.
---@param case luavs.remedy.Case
---@param alarms luavs.remedy.Alarm[]
---@param room_at number? before this time, the rate of runs allows no attempt
---@param suspension string? why no attempt could begin now, even without the backoff
function Report:explain_backoff(case, alarms, room_at, suspension)
  local runs = case:runs_after_backoff()
  local next_step = "the remedy gives up"
  local next_at = case.rest_until
  if runs < self.o.max then next_step = ("attempt %d of %s follows"):format(runs + 1, self.o.max) end
  if runs < self.o.max and room_at and room_at > next_at then next_step, next_at = "the next attempt follows", room_at end
  local reason = ("unless it recovers, %s at %s"):format(next_step, time_text(next_at))
  if suspension and runs < self.o.max then reason = reason .. " or later, because " .. suspension end
  for _, alarm in ipairs(alarms) do Report.explain(case, alarm, "remedy_waiting", reason) end
end

---Says when the backoff ends during an outage.
---@param case luavs.remedy.Case
---@param alarms luavs.remedy.Alarm[]
function Report.explain_outage(case, alarms)
  local reason = "all servers are down; the next attempt follows at " .. time_text(case.rest_until)
  for _, alarm in ipairs(alarms) do Report.explain(case, alarm, "remedy_waiting", reason) end
end

---@param attempts integer? nil if their number is unknown
---@return string
local function given_up_text(attempts)
  if not attempts then return "has given up" end
  if attempts == 1 then return "has given up after 1 attempt" end
  return ("has given up after %d attempts"):format(attempts)
end

---Raises the problem remedy-gave-up for the subject of an alarm, or clears it if there is no evidence.
---@param alarm luavs.remedy.Alarm
---@param evidence string?
---@param advice string? replaces the request for manual repair
function Report:set_problem(alarm, evidence, advice)
  self.id = self.id or loader.prefix(self.identity)
  loader.problem("remedy-gave-up", alarm.server or alarm.ev.service, evidence, self.id, advice)
end

---Clears the problem of a case, if it has one.
---@param case luavs.remedy.Case
function Report:clear_problem(case)
  if not case.problem_alarm then return end
  self:set_problem(case.problem_alarm, nil)
  case.problem_alarm = nil
  case.awaits_room = nil
end

---Marks a case as given up, and raises the problem for one of its alarms. The log and the event history get an entry
---only the first time, whereas the problem must be raised again after each reload.
---@param case luavs.remedy.Case
---@param alarm luavs.remedy.Alarm
function Report:give_up(case, alarm)
  local starts_over_at = case:starts_over_at()
  local retry_at = starts_over_at and time_text(starts_over_at)
  if not case.gave_up then
    log.error("remedy: run limit reached; giving up", {
      server = case.label, event = alarm.ev.kind, runs = #case.runs, within = self.o.within .. "s", retry_at = retry_at,
    })
    local reason = "it " .. given_up_text(#case.runs)
    if retry_at then reason = reason .. ", and starts over at " .. retry_at end
    self:record(alarm, "remedy_skipped", reason)
    case.gave_up_after = #case.runs
    case.gave_up = true
    case.is_changed = true
  end

  if case.problem_alarm == alarm and not case.awaits_room then return end
  self:clear_problem(case)
  case.problem_alarm = alarm
  case.problem_key = loader.event_key(alarm.ev)
  case.is_changed = true
  local advice = retry_at and ("The remedy starts over at %s. luavs events shows what it has tried."):format(retry_at)
  self:set_problem(alarm, "the remedy " .. given_up_text(case.gave_up_after), advice)
end

---Warns that a case has had all the runs that max allows for now, although some have helped for a while.
---@param case luavs.remedy.Case
---@param alarms luavs.remedy.Alarm[]
---@param room_at number when it may have the next
function Report:wait_for_room(case, alarms, room_at)
  if case.gave_up then self:end_giving_up(case) end
  local reason = ("has made all attempts that max = %s allows, and continues at %s"):format(self.o.max, time_text(room_at))
  for _, alarm in ipairs(alarms) do
    alarm:pass_over()
    Report.explain(case, alarm, "remedy_waiting", "it " .. reason)
  end

  local alarm = case:choose_problem_alarm(alarms)
  if case.problem_alarm == alarm then return end
  self:clear_problem(case)
  case.problem_alarm = alarm
  case.awaits_room = true
  self:set_problem(alarm, "the remedy " .. reason, "Find out why the server keeps failing, or raise max.")
end

---Undoes give_up and wait_for_room, if they were called for the case.
---@param case luavs.remedy.Case
function Report:end_giving_up(case)
  if case.gave_up then
    case.gave_up = nil
    case.gave_up_after = nil
    case.problem_key = nil
    case.is_changed = true
  end
  self:clear_problem(case)
end

return Report
