-- remedy.report: tells operators what a remedy does, through the event history and the list of problems.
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
  local affects_machine = alarm.server and self.o.per == "machine"
  if not affects_machine then
    loader.record(alarm.ev, kind, reason)
    return
  end
  for _, rs in ipairs(loader.machine(alarm.server)) do
    loader.record(alarm.ev, kind, reason, rs)
  end
end

---@param count integer
---@return string
local function attempts_text(count)
  if count == 1 then return "1 attempt" end
  return count .. " attempts"
end

---Raises the problem remedy-gave-up for the subject of an alarm, or clears it if there is no evidence.
---@param alarm luavs.remedy.Alarm
---@param evidence string?
function Report:set_problem(alarm, evidence)
  self.id = self.id or loader.prefix(self.identity)
  loader.problem("remedy-gave-up", alarm.server or alarm.ev.service, evidence, self.id)
end

---Clears the problem of a case, if it has one.
---@param case luavs.remedy.Case
function Report:clear_problem(case)
  if not case.problem_alarm then return end
  self:set_problem(case.problem_alarm, nil)
  case.problem_alarm = nil
end

---Marks a case as given up, and raises the problem for one of its alarms. The log and the event history get an entry
---only the first time, whereas the problem must be raised again after each reload.
---@param case luavs.remedy.Case
---@param alarm luavs.remedy.Alarm
function Report:give_up(case, alarm)
  local attempts = attempts_text(self.o.max)
  if not case.gave_up then
    log.error("remedy: run limit reached; giving up",
      { server = case.label, event = alarm.ev.kind, runs = #case.runs, within = self.o.within .. "s" })
    self:record(alarm, "remedy_skipped", "it has given up after " .. attempts)
    case.gave_up = true
    case.is_changed = true
  end

  if case.problem_alarm == alarm then return end
  self:clear_problem(case)
  case.problem_alarm = alarm
  self:set_problem(alarm, "the remedy has given up after " .. attempts)
end

---Undoes give_up, if it was called for the case.
---@param case luavs.remedy.Case
function Report:end_giving_up(case)
  if case.gave_up then
    case.gave_up = nil
    case.is_changed = true
  end
  self:clear_problem(case)
end

return Report
