-- remedy: repairs the server of an event, but not too often and not too many at a time.
--
--   on("down", remedy {
--     max     = 3, within = "1h",        -- at most this many runs for one server
--     backoff = "1m",                    -- the pause after a run, doubled after each further one
--     at_once = 1,                       -- for how many servers it may run at the same time
--     settle  = "1m",                    -- after this time up, the server's runs are forgotten
--     once    = true,                    -- on one of the directors that share, not on each
--     except  = backup,                  -- it waits inside this window; during is the opposite
--     only_if = function(ev) return ev.server.inactive_connections > 500 end,
--     function(ev)
--       local run = try(exec.run { "ssh", ev.server.ip, "sudo", "systemctl", "restart", "httpd", timeout = "30s" })
--       assert(run.ok, run.stderr)
--     end,
--   })
--
-- The function runs again after each pause while the server stays in the state of the event,
-- such as down. It never runs for the only server in rotation. Other events do not wait for
-- it. The number of runs survives a reload and a restart, and a run that waits is not lost.
local _, loader = ...

local function always() return true end

-- Reports whether this is the only server that gets clients.
---@param rs luavs.RealServer
---@return boolean
local function is_last_in_rotation(rs)
  if not rs.serving then return false end
  for _, m in ipairs(rs.service.members) do
    if m.serving and m.addr ~= rs.addr then return false end
  end
  return true
end

-- Reports whether the server is still in the state of the event. An event without a server
-- has no state, so its remedy runs once.
local function still_applies(ev) return ev.server ~= nil and ev.server.state == ev.new end

-- Removes runs that are too old to count.
local function forget_old(history, within)
  while history.runs[1] and os.time() - history.runs[1] >= within do table.remove(history.runs, 1) end
end

-- Waits until the server has recovered and records when it did, unless another event comes
-- first.
local function watch(history, ev, pause, generation)
  while history.generation == generation and ev.server do
    local recovered_for = not still_applies(ev) and ev.server.since
    if recovered_for then
      history.well_since = os.time() - recovered_for
      return
    end
    sleep(pause)
  end
end

local made = { count = 0 } -- numbers the remedies of a policy

return function(given)
  loader.set(made, "count", made.count + 1)
  local at = loader.caller()
  local o = options("remedy", given, {
    always, max = 3, within = "1h", backoff = "1m", at_once = 1, settle = "1m", only_if = always, once = false,
    during = false, except = false,
  })
  local is_allowed = loader.gate(at, { during = o.during or nil, except = o.except or nil })
  local number = made.count
  local prefix = (o.once and "remedy once/" or "remedy/") .. number .. "/" -- of this remedy's names in the store
  local histories, running = {}, 0

  local function leads() return not o.once or loader.lead(number, always) end

  local function save(history)
    if not leads() then return end
    local ttl = math.max(1, o.within, history.rest_until - os.time())
    local kept = {
      runs = history.runs, rest_until = history.rest_until, well_since = history.well_since,
      event = history.event, busy = history.busy, expires = os.time() + ttl,
    }
    store.set(prefix .. history.name, kept, { ttl = ttl })
  end

  -- Reads the runs from the store. Another director has saved them by its own clock.
  local function restore(history)
    local kept, expires = store.get(prefix .. history.name, { runs = {}, rest_until = 0 }), loader.expires(prefix .. history.name)
    local shift = expires and kept.expires and expires - kept.expires or 0
    for i, time in ipairs(kept.runs) do kept.runs[i] = time + shift end
    history.runs, history.rest_until = kept.runs, kept.rest_until + shift
    history.well_since = kept.well_since and kept.well_since + shift
  end

  local function rest(history)
    history.rest_until = os.time() + o.backoff * 2 ^ (#history.runs - 1)
    save(history)
  end

  -- Forgets the runs of a server that was up for long enough.
  local function begin(history, ev)
    if o.once then restore(history) end
    if history.well_since and os.time() - history.well_since >= o.settle then
      history.runs, history.rest_until = {}, 0
    end
    history.busy, history.generation, history.well_since = true, history.generation + 1, nil
    history.event = loader.encode(ev)
    save(history)
  end

  local function history_of(name)
    if not histories[name] then
      histories[name] = { name = name, generation = 0 }
      restore(histories[name])
    end
    return histories[name]
  end

  local function repair_once(ev)
    assert(loader.lead(number, function(token) o[1](ev, token) end))
  end

  local function run(history, ev, name)
    running = running + 1
    history.runs[#history.runs + 1] = os.time()
    rest(history) -- it counts even if a reload cuts it off
    log.info("remedy", { server = name, event = ev.kind, run = #history.runs, of = o.max })
    local ok, err = wait(loader.repair(o.once and repair_once or o[1], ev)) -- in a task of its own, so that its errors end nothing else
    loader.ended(at, ev, name, not ok and err or nil)
    running = running - 1
    rest(history)
  end

  -- Waits until the function may run, and reports whether that took any time. The decision that
  -- follows the event comes first: until then the server is in rotation as if nothing had
  -- happened. A policy function that is called all the time does not hold it up.
  local function wait_for_turn(history, ev)
    local waited, looks = false, 0
    while true do
      if os.time() < history.rest_until or running >= o.at_once or not is_allowed() then
        sleep(math.max(1, history.rest_until - os.time()))
      elseif ev.server and looks < 100 and loader.deciding(ev.server) then
        looks = looks + 1
        sleep("100ms")
      else
        return waited
      end
      waited = true
    end
  end

  -- Waits while another director runs the remedy, and goes on from its runs.
  local function stand_by(history, ev)
    while still_applies(ev) and not leads() do sleep(1) end
    if still_applies(ev) then begin(history, ev) end
  end

  -- Runs the function as often as it may.
  local function run_until_recovered(history, ev, name)
    repeat
      forget_old(history, o.within)
      if #history.runs >= o.max then
        return log.error("remedy: run limit reached; giving up", { server = name, event = ev.kind, runs = #history.runs, within = o.within .. "s" })
      end
      local suspended = not is_allowed()
      if wait_for_turn(history, ev) and ev.server and not still_applies(ev) then return end
      if suspended and not ev.server and not loader.recall(history.event) then return end
      if not leads() then
        stand_by(history, ev)
      elseif running >= o.at_once then -- another run began while this one asked for the leader
        return run_until_recovered(history, ev, name)
      elseif ev.server and is_last_in_rotation(ev.server) then
        log.warn("remedy: skipped; no other server is in rotation", { server = name, event = ev.kind })
        history.rest_until = os.time() + math.max(1, o.backoff)
      elseif not o.only_if(ev) then
        return
      else
        run(history, ev, name)
      end
    until not still_applies(ev)
  end

  -- Records when the server has recovered.
  local function watch_recovery(history, ev)
    watch(history, ev, math.min(math.max(1, o.settle), 10), history.generation)
    if history.well_since then save(history) end
  end

  local function handle(ev)
    local name = (ev.server or ev.service or { addr = "policy" }).addr or "firewall mark"
    local history = history_of(name)
    if history.busy then return end
    begin(history, ev)
    spawn(function()
      local ok, err = wait(spawn(run_until_recovered, history, ev, name))
      if not ok then loader.ended(at, ev, name, err) end
      history.busy = false
      save(history)
      watch_recovery(history, ev)
    end)
  end

  -- Goes on with what a reload or a restart has cut off.
  local function go_on()
    for _, key in ipairs(store.keys(prefix)) do
      local history, kept = history_of(key:sub(#prefix + 1)), store.get(key, {})
      local ev = kept.event and loader.recall(kept.event)
      if ev and kept.busy then
        handle(ev)
      elseif ev then
        spawn(watch_recovery, history, ev)
      elseif not history.well_since then -- it has recovered meanwhile
        history.well_since = os.time()
        save(history)
      end
    end
  end
  pcall(on, "start", go_on) -- fails for a remedy that is made later, which has nothing to go on with
  pcall(on, "reload", go_on)

  return handle
end
