-- The drains of roll jobs, which are recognised by their owner.
local _, loader = ...

local Drains = { WHY = "rolling update" }

---Returns the owner of this director's drains. In a cluster, a director that reloads must not resume the server that
---another one is updating.
---@return string
function Drains.owner()
  local director = loader.director()
  if director then return "roll on " .. director end
  return "roll"
end

---Returns the owners with which the jobs of all directors keep a server out of rotation.
---@param rs luavs.RealServer
---@return string[]
local function owners_of(rs)
  local names = {}
  for _, owner in ipairs(rs.owners) do
    local name = owner:match("^policy (roll)$") or owner:match("^policy (roll on .*)")
    if name then names[#names + 1] = name end
  end
  return names
end

---Reports whether a server has the drain of this director's job.
---@param rs luavs.RealServer
---@return boolean
function Drains.is_on(rs)
  local own = Drains.owner()
  for _, owner in ipairs(owners_of(rs)) do
    if owner == own then return true end
  end
  return false
end

---Repeats the drains of a machine. Of two rolls that have drained at the same moment, only one may do that.
---@param machine luavs.RealServer[]
---@param grace number
---@return string? refusal
function Drains.confirm(machine, grace)
  for _, rs in ipairs(machine) do
    local ok, refusal = rs:drain { why = Drains.WHY, owner = Drains.owner(), grace = grace, keep = 0 }
    if not ok then return refusal end
  end
end

---Ends the drains that other directors have left on an updated machine. A server that its source dropped and listed
---again has lost its drain. It gets a new one, because only a resume discards the old results of its checks.
---@param machine luavs.RealServer[]
---@param grace number
function Drains.take_over(machine, grace)
  for _, rs in ipairs(machine) do
    local owners = owners_of(rs)
    if #owners == 0 then rs:drain { why = Drains.WHY, owner = Drains.owner(), grace = grace, keep = 0 } end
    for _, owner in ipairs(owners) do
      if owner ~= Drains.owner() then rs:resume { owner = owner } end
    end
  end
end

---Ends this director's drains.
---@param servers luavs.RealServer[]
function Drains.resume(servers)
  for _, rs in ipairs(servers) do rs:resume { owner = Drains.owner() } end
end

return Drains
