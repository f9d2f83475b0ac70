-- remedy.outage: says whether all of several servers are down.
-- It is a part of remedy, and policies do not use it themselves.
--
-- The cause is then probably elsewhere, so the runs must not use up max. They still continue at the usual pace of each
-- server, because any of them may only need a run.
local _, loader = ...
local Queue = loader.part "remedy.queue"

local Outage = {}

---Reports whether all servers of a virtual server have failed, and belong to several cases.
---@param service luavs.VirtualServer
---@param case_name_of fun(rs: luavs.RealServer): string
---@return boolean
function Outage.is_on(service, case_name_of)
  local servers = service.servers
  local has_several_cases = false
  for i, rs in ipairs(servers) do
    local now = loader.assess(rs)
    if not (now and now.failed) then return false end
    has_several_cases = has_several_cases or case_name_of(rs) ~= case_name_of(servers[1])
    if i % Queue.BATCH == 0 then sleep(0) end
  end
  return has_several_cases
end

return Outage
