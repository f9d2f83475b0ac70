-- remedy.saved: keeps the cases of a remedy in the store, for reloads, restarts and other directors.
-- It is a part of remedy, and policies do not use it themselves.
local _, loader = ...

local MIN_TTL = 3600 -- the least number of seconds for which the store keeps a case
local ENOUGH_EVENTS = 20 -- of one case; all those of a wide outage would fill the store

---@class luavs.remedy.Saved
---@field identity userdata that of the remedy
---@field within number the seconds for which a run counts towards the limit
local Saved = {}
Saved.__index = Saved

---@param identity userdata
---@param within number
---@return luavs.remedy.Saved
function Saved.new(identity, within)
  return setmetatable({ identity = identity, within = within }, Saved)
end

---Returns how the key of a case begins. The store replicates only the keys of shared cases.
---@param case luavs.remedy.Case
---@return string
function Saved:prefix(case)
  return case.is_shared and loader.shared_prefix(self.identity) or loader.prefix(self.identity)
end

---Reports whether an unchanged case must be saved again, so that it does not expire from the store while it is open.
---@param case luavs.remedy.Case
---@return boolean
function Saved.needs_renewal(case)
  return os.time() - case.saved_at >= MIN_TTL / 2
end

---Saves a case for at least as long as its runs count and its backoff lasts.
---@param case luavs.remedy.Case
---@param searches boolean? true if the remedy finds failed servers again without their events
---@return true? ok
---@return string? err
function Saved:write(case, searches)
  local events = {}
  for i, alarm in ipairs(case.alarms) do
    local can_be_found_again = searches and alarm.ev.kind == "down"
    if i <= ENOUGH_EVENTS or not can_be_found_again then
      table.insert(events, loader.encode(self.identity, alarm.ev))
    end
  end

  local ttl = math.max(MIN_TTL, self.within, case.rest_until - os.time())
  case.expires = os.time() + ttl
  local key = self:prefix(case) .. case.name
  local saved = {
    runs = case.runs,
    all_runs = case.all_runs,
    outage_runs = case.outage_runs,
    rest_until = case.rest_until,
    recovers_until = case.recovers_until,
    well_since = case.well_since,
    gone_as = case.gone_as,
    gave_up = case.gave_up,
    gave_up_after = case.gave_up_after,
    problem_key = case.problem_key,
    events = events,
    expires = case.expires,
  }
  local ok = store.set(key, saved, { ttl = ttl })
  if ok then return true end

  -- The events may be too large for the store. The runs matter more, and one event is enough to reopen the case.
  saved.events = { events[1] }
  return store.set(key, saved, { ttl = ttl })
end

---Reads the limits of a case from the store, unless the store has only what the case has already written or read.
---@param case luavs.remedy.Case
function Saved:restore(case)
  local key = self:prefix(case) .. case.name
  -- Up to 0.18.0, a remedy without once has saved all cases as this director's own.
  local prefix = loader.prefix(self.identity)
  if case.is_shared and not store.get(key) then key = prefix .. case.name end
  if case.former_name and not store.get(key) then key = prefix .. case.former_name end
  local saved = store.get(key)
  if not saved or saved.expires == case.expires then return end

  -- Another director may have saved the case, with times from its own clock. The store knows the expiry by the clock of
  -- this director, so the difference between the two expiries converts the other times.
  local local_expiry = loader.expires(key)
  local offset = 0
  if local_expiry and saved.expires then offset = local_expiry - saved.expires end

  case.runs = {}
  for i, began in ipairs(saved.runs) do case.runs[i] = began + offset end
  case.all_runs = {}
  for i, began in ipairs(saved.all_runs or saved.runs) do case.all_runs[i] = began + offset end
  case.outage_runs = saved.outage_runs or 0
  case.rest_until = saved.rest_until + offset
  case.recovers_until = saved.recovers_until and saved.recovers_until + offset
  case.well_since = saved.well_since and saved.well_since + offset
  case.gone_as = saved.gone_as
  case.gave_up = saved.gave_up
  case.gave_up_after = saved.gave_up_after
  case.problem_key = saved.problem_key
  case.expires = saved.expires
  case.saved_at = os.time()
end

---Returns the key of each saved case. One that is saved as shared has outdated its namesake among this director's own.
---@return string[]
function Saved:keys()
  local prefix, shared_prefix = loader.prefix(self.identity), loader.shared_prefix(self.identity)
  if prefix == shared_prefix then return store.keys(prefix) end

  local keys = store.keys(shared_prefix)
  for _, key in ipairs(store.keys(prefix)) do
    local name = key:sub(#prefix + 1)
    if not store.get(shared_prefix .. name) then table.insert(keys, key) end
  end
  return keys
end

---Calls a function for each event of the cases that a reload or a restart has interrupted.
---@param f fun(ev: luavs.Event)
function Saved:each_event(f)
  for _, key in ipairs(self:keys()) do
    local saved = store.get(key, {})
    -- Versions before 0.4.0 save a single event, and keep it after they have handled it. Such an event is taken up
    -- again only if it was still being handled (busy), or if it is a down event, whose server may still be down.
    local is_pending = saved.events or saved.busy
    for _, text in ipairs(saved.events or { saved.event }) do
      local ev = loader.decode(self.identity, text)
      if ev then
        if is_pending or ev.kind == "down" then f(ev) end
      end
    end
  end
end

return Saved
