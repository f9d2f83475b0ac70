-- remedy.saved: keeps the cases of a remedy in the store, for reloads, restarts and other directors.
-- It is a part of remedy, and policies do not use it themselves.
local _, loader = ...

local MIN_TTL = 3600 -- seconds for which the store keeps a case; it is saved again halfway

---@class luavs.remedy.Saved the cases of one remedy in the store
---@field prefix string of their names
---@field within number seconds for which a run counts
local Saved = {}
Saved.__index = Saved

---@param prefix string
---@param within number
---@return luavs.remedy.Saved
function Saved.new(prefix, within) return setmetatable({ prefix = prefix, within = within }, Saved) end

---Reports whether a case must be saved again, although it has not changed.
---@param case luavs.remedy.Case
---@return boolean
function Saved.is_ageing(case) return os.time() - case.saved_at >= MIN_TTL / 2 end

---@param case luavs.remedy.Case
function Saved:write(case)
  local ttl, events = math.max(MIN_TTL, self.within, case.rest_until - os.time()), {}
  for i, alarm in ipairs(case.alarms) do events[i] = loader.encode(alarm.ev) end
  case.expires = os.time() + ttl
  store.set(self.prefix .. case.name, {
    runs = case.runs, rest_until = case.rest_until, well_since = case.well_since, gave_up = case.gave_up,
    events = events, recovers_until = case.recovers_until, expires = case.expires,
  }, { ttl = ttl })
end

---Reads a case from the store, if that has news. Another director has saved it by its own clock.
---@param case luavs.remedy.Case
function Saved:restore(case)
  local key = self.prefix .. case.name
  local kept, expires = store.get(key), loader.expires(key)
  if not kept or kept.expires == case.expires then return end
  local shift = expires and kept.expires and expires - kept.expires or 0
  for i, time in ipairs(kept.runs) do kept.runs[i] = time + shift end
  case.runs, case.rest_until, case.well_since = kept.runs, kept.rest_until + shift, kept.well_since and kept.well_since + shift
  case.gave_up, case.expires, case.saved_at = kept.gave_up, kept.expires, os.time()
  case.recovers_until = kept.recovers_until and kept.recovers_until + shift
end

---Calls a function for each event of the cases that a reload or a restart has cut off.
---@param f fun(ev: luavs.Event)
function Saved:each_event(f)
  for _, key in ipairs(store.keys(self.prefix)) do
    local kept = store.get(key, {})
    for _, text in ipairs(kept.events or { kept.event }) do -- versions before 0.4.0 save one event
      local ev = loader.recall(text)
      if ev and (kept.events or kept.busy or ev.kind == "down") then f(ev) end
    end
  end
end

return Saved
