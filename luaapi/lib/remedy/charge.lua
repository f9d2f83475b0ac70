-- remedy.charge: decides whether this director repairs a case, or leaves that to another.
-- It is a part of remedy, and policies do not use it themselves.
local _, loader = ...

-- Seconds for which a remedy without once listens for a director in charge, before it does without one. They cover the
-- start of this director, and an election.
local LISTENING_TIME = 10

local function nothing() end

---@class luavs.remedy.Charge
---@field identity userdata that of the remedy
---@field once boolean? the option, which is nil unless the policy has set it
local Charge = {}
Charge.__index = Charge

---@param identity userdata
---@param once boolean?
---@return luavs.remedy.Charge
function Charge.new(identity, once)
  return setmetatable({ identity = identity, once = once }, Charge)
end

---Reports whether an event concerns this director itself, which no other can repair: a server of its own, its IPVS
---table, or anything apart from a virtual server, such as its role or its network.
---@param ev luavs.Event
---@return boolean
local function is_about_director(ev)
  if ev.server then return loader.is_own_address(ev.server.ip) end
  return ev.service == nil or ev.kind == "drift"
end

---Reports whether all directors have the case of an event in common, so that one of them repairs it.
---@param ev luavs.Event
---@return boolean
function Charge:is_shared(ev)
  if self.once == nil then return not is_about_director(ev) end
  return self.once
end

---Reports whether this director may repair a case now.
---@param case luavs.remedy.Case
---@return boolean
---@return string? why_not
function Charge:allows(case)
  if not case.is_shared then return true end
  local is_in_charge, why_not = loader.lead(self.identity, case.service, nothing)
  local may_stand_in = not is_in_charge and self.once == nil and loader.is_leaderless(self.identity, case.service)
  if not may_stand_in then
    case.leaderless_since = nil
    return is_in_charge, why_not
  end

  case.leaderless_since = case.leaderless_since or os.time()
  local has_listened = math.abs(os.time() - case.leaderless_since) >= LISTENING_TIME -- The clock may be set back.
  return has_listened, why_not
end

---Calls a function if this director may still repair a shared case. In a cluster, losing the lead cancels the call
---only with once = true. Otherwise half a repair, such as a stop without its start, is worse than a second one.
---@param case luavs.remedy.Case
---@param f fun(token: integer?) gets a fencing token only with once = true, because it may otherwise run without a leader
---@return boolean ok false if f has not run, or not to its end
---@return string? why_not
function Charge:call(case, f)
  if self.once then return loader.lead(self.identity, case.service, f) end
  local may_repair, why_not = self:allows(case)
  if may_repair then f() end
  return may_repair, why_not
end

return Charge
