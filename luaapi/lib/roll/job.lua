-- The job that roll returns. It runs the steps, which "luavs lib roll" prints, and cleans up after them.
--
-- Nobody watches a job, so after a failure its server is resumed, and gets clients only if its checks pass. If a reload
-- or restart interrupts an update, the server stays out for the timeout first. Only the director in charge rolls.
local _, loader = ...
local parts = require "policy.parts"
local Drains = loader.part "roll.drains"
local begin_run = loader.part "roll.run"
local standard_steps = loader.part "roll"

local POLL = "1s"

-- How many seconds a job waits for a command or for another director. Those may have been killed, and the job must not
-- begin at whatever time somebody cleans up after them.
local MAX_WAIT = 3600

---@class luavs.roll.Job: luavs.Roll the fields of a roll, with durations in seconds
---@field update fun(rs: luavs.RealServer)
---@field services luavs.VirtualServer[] the field service, followed by those in also
local Job = {}
Job.__index = Job

---Returns the VIP through which another director has the clients, or nil.
---@return string?
function Job:backup_of()
  if self.anywhere then return nil end
  for _, service in ipairs(self.services) do
    local vip = loader.backup_of(service)
    if vip then return vip end
  end
end

---@param rules luavs.roll.Rules
function Job:run(rules)
  local run = begin_run(self, rules)
  local ok, failure = pcall(self.steps, run)
  if not ok then
    Drains.resume(run.machine)
    error("roll: " .. tostring(failure), 0)
  end
end

---@alias luavs.roll.Refusal
---| "job" # another job of this director is running
---| "lease" # a command or another director has the lease
---| "update" # an interrupted update is within its timeout
---| "final" # the roll that the job has waited for was interrupted

---Runs the job as soon as no other roll has the lease.
function Job:run_in_turn()
  local function run(rules) self:run(rules) end
  local gives_up
  local has_waited_for_roll = false
  while true do
    local vip = self:backup_of()
    if vip then return log.info("roll: skipped; another director has the clients", { backup_of = vip }) end

    ---@type string?, luavs.roll.Refusal?
    local refusal, kind = loader.with_lease(self.services, Drains.owner(), self.keep, run, has_waited_for_roll)
    if not refusal then return end
    if kind == "final" then error("roll: did not begin, because " .. refusal, 0) end
    if kind ~= "update" then has_waited_for_roll = true end
    if not gives_up then log.info("roll: waiting for another roll", { service = self.service.name, reason = refusal }) end
    if kind ~= "lease" or not gives_up then gives_up = os.time() + MAX_WAIT end
    if os.time() >= gives_up then error("roll: gave up after waiting for an hour: " .. refusal, 0) end
    sleep(POLL)
    if loader.stopping() then error("roll: did not begin, because LuaVS was stopped while it waited for its turn", 0) end
  end
end

---@param given luavs.Roll
---@return fun()
return function(given)
  local at = loader.caller()
  local job = options("roll", given, {
    function() end, service = false, also = {}, keep = false, deadline = "10m", timeout = "5m", delay = "0s",
    sessions = false, unchecked = false, anywhere = false, steps = standard_steps,
  })
  job.also = parts.without_nils(job.also)
  local is_service_only = type(given) == "table" and given.also ~= nil and #job.also == 0
  loader.check_roll(at, job.service, job.also, job.keep, is_service_only)
  job.update = job[1]
  job.services = { job.service, unpack(job.also) }
  setmetatable(job, Job)

  on({ "start", "reload" }, function() loader.expire_leftovers(job.services, Drains.owner()) end)
  return function() job:run_in_turn() end
end
