-- remedy.outage: paces the runs while all of several servers are down.
-- It is a part of remedy, and policies do not use it themselves.
--
-- The cause is then probably elsewhere, so the runs must not use up max. They still continue, because each server may
-- need one. An outage has no saved state of its own: it follows from the cases, and so outlasts a restart or a failover.
local _, loader = ...
local Queue = loader.part "remedy.queue"

-- A case lets those with fewer runs go first for so many seconds per run. It waits no longer, because they may be barred.
local TURN_TIME = 15

---@class luavs.remedy.Outage
---@field runs integer the runs of all of its cases
---@field fewest_runs number those of the case that has had the fewest
---@field rest_until number the end of the backoff that they share
local Outage = {}
Outage.__index = Outage

---Returns the outage of a virtual server, or false unless all of its servers have failed and belong to several cases.
---@param service luavs.VirtualServer
---@param case_of fun(rs: luavs.RealServer): string, luavs.remedy.Case? returns the name too, since it may not be open yet
---@return luavs.remedy.Outage|false
function Outage.of(service, case_of)
  local servers = service.servers
  if #servers < 2 then return false end
  for i, rs in ipairs(servers) do
    local now = loader.assess(rs)
    if not (now and now.failed) then return false end
    if i % Queue.BATCH == 0 then sleep(0) end
  end

  local self = setmetatable({ runs = 0, fewest_runs = math.huge, rest_until = 0 }, Outage)
  local is_counted, count, last = {}, 0, nil
  for i, rs in ipairs(servers) do
    local name, case = case_of(rs)
    if not is_counted[name] then
      is_counted[name] = true
      count = count + 1
      local runs = case and case.outage_runs or 0
      self.runs = self.runs + runs
      self.fewest_runs = math.min(self.fewest_runs, runs)
      if runs > 0 and (not last or case.recovers_until > last.recovers_until) then last = case end
    end
    if i % Queue.BATCH == 0 then sleep(0) end
  end
  if last then
    local backoff = last.o.backoff * 2 ^ (self.runs - 1)
    -- The option retry promises a further attempt after the time within.
    if last.o.retry then backoff = math.min(backoff, math.max(last.o.within, last.o.backoff)) end
    self.rest_until = last:backoff_began() + backoff
  end
  return count > 1 and self
end

---Returns from when a case may have the next run.
---@param case luavs.remedy.Case
---@return number
function Outage:turn_of(case)
  return self.rest_until + (case.outage_runs - self.fewest_runs) * TURN_TIME
end

return Outage
