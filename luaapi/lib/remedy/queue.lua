-- remedy.queue: keeps the open cases of a remedy, and visits each of them regularly from one task, the worker.
-- It is a part of remedy, and policies do not use it themselves.

local ROUND_INTERVAL = 1 -- seconds between two rounds of visits
local SHORT_INTERVAL = 0.1 -- the same after a call of Queue:hurry
local FAILURE_INTERVAL = 5 -- the same after a round has failed

---@class luavs.remedy.Queue
---@field visit fun(case: luavs.remedy.Case) does what is due for a case
---@field supervise fun(round: fun()): boolean runs a round, and returns false if that has failed
---@field cases luavs.remedy.Case[] the oldest comes first
---@field by_name table<string, luavs.remedy.Case>
---@field worker luavs.Task? exists only while there are cases
---@field delay number? how long the worker sleeps after the current round
---@field timer luavs.Task? the sleep between two rounds, which is a task so that it can be cancelled
local Queue = {}
Queue.__index = Queue

-- A task that runs for too long without waiting exceeds its CPU budget. A loop over all alarms or servers therefore
-- calls sleep(0) after this many.
Queue.BATCH = 100

---@param visit fun(case: luavs.remedy.Case)
---@param supervise fun(round: fun()): boolean
---@return luavs.remedy.Queue
function Queue.new(visit, supervise)
  return setmetatable({ visit = visit, supervise = supervise, cases = {}, by_name = {} }, Queue)
end

---@param name string
---@return luavs.remedy.Case?
function Queue:find(name)
  return self.by_name[name]
end

---Adds a case. Call wake afterwards, because the worker may not be running.
---@param case luavs.remedy.Case
function Queue:add(case)
  self.by_name[case.name] = case
  table.insert(self.cases, case)
end

---Visits each case once, and drops those that are closed. A visit may wait, and cases that are added in the meantime
---are part of the same round.
function Queue:visit_all()
  local index = 1
  local alarms = 0
  while self.cases[index] do
    local case = self.cases[index]
    alarms = alarms + #case.alarms
    self.visit(case)
    if case:is_closed() then
      self.by_name[case.name] = nil
      table.remove(self.cases, index)
    else
      index = index + 1
    end

    if alarms >= Queue.BATCH then
      alarms = 0
      sleep(0)
    end
  end
end

---Visits the cases, and waits until the next round is due.
function Queue:round()
  self.delay = ROUND_INTERVAL
  self:visit_all()
  if #self.cases > 0 then
    self.timer = spawn(sleep, self.delay)
    wait(self.timer)
  end
end

---Runs rounds of visits until no case is left. This is the function of the worker.
function Queue:work()
  while #self.cases > 0 do
    local ok = self.supervise(function() self:round() end)
    if not ok then sleep(FAILURE_INTERVAL) end
  end
  self.worker = nil
end

---Makes the next round follow soon. Call it during a visit.
function Queue:hurry()
  self.delay = math.min(self.delay, SHORT_INTERVAL)
end

---Starts a round immediately, or as soon as the current one is complete.
function Queue:wake()
  self.delay = 0
  if self.timer then self.timer:cancel() end
  self:ensure_worker()
end

---Starts the worker if there are cases, and it is not running.
function Queue:ensure_worker()
  -- A worker that has failed with an error is done, but has not cleared the field.
  local has_worker = self.worker and not self.worker.done
  if #self.cases > 0 and not has_worker then self.worker = spawn(self.work, self) end
end

return Queue
