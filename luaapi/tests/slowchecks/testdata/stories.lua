-- Each story is played with every row of settings. site.lua says what is wrong in all of them.
local story = require "site"

local ALL = { 1, 2, 3 }
local DOWN = { "server-down" }
local OUTAGE = { "server-down", "service-affected" }
local GIVING_UP = { "server-down", "server-flapping", "remedy-gave-up" }

------------------------------------------------------------------- repairs --

story("a repair works", { pages = DOWN }, function(site)
  site:start()
  site:kill(1)
  site:wait(site.to_fall, function() return site.repairs > 0 end)
  site:wait(site.to_boot + 1)
  site:serves(ALL, site.to_rise)
  assert(site.repairs == 1, "want one repair")
end)

story("all servers are repaired", { pages = OUTAGE, has_outage = true }, function(site)
  site:start()
  site:kill(1, 2, 3)
  site:wait(site.to_fall)
  site:serves(ALL, site.to_boot + site.to_rise)
end)

local function expect_giving_up(site)
  local max, pause = site.settings.max, 30
  local limit = max * (site.to_fall + site.to_rise) + site.settings.backoff * 2 ^ max
  site:start()
  site:kill(1)
  for _ = 0, limit, pause do
    site:wait(pause)
    if site.repairs > max or site:has_problem "remedy-gave-up" then break end
  end
  assert(site.repairs == max, ("got %d repairs, want %d"):format(site.repairs, max))
  site.t:expect_problem "remedy-gave-up"
end

story("no repair helps", { pages = GIVING_UP }, function(site)
  site.repair = site.kill
  expect_giving_up(site)
end)

story("a server crashes after each repair", { pages = GIVING_UP }, function(site)
  -- A hold-down can end after the next crash, but before the checks have reached fall.
  site.may_admit_dead = site.settings.hold_down ~= nil
  function site:repair(n) self:become(n, "booting", self.to_boot, "healthy", 40, "dead") end
  expect_giving_up(site)
end)

------------------------------------------------------------------- outages --

story("the fallback takes over", { has_remedy = false, pages = OUTAGE, has_outage = true }, function(site)
  site:start()
  site:kill(1, 2, 3)
  site:serves({ site.fallback }, site.to_fall)
  site:wait(site.to_fall)
  site:boot(1, 2)
  site:serves({ 1, 2 }, site.to_boot + site.to_rise)
end)

story("a server fails again and again", { has_remedy = false, pages = { "server-down", "server-flapping" } }, function(site)
  local longest_hold_down = site.settings.hold_down and 300 or 0
  site:start()
  for _ = 1, 5 do
    site:kill(1)
    site:serves({ 2, 3 }, site.to_fall)
    site:become(1, "healthy")
    site:serves(ALL, site.to_rise + longest_hold_down)
  end
end)

story("a surge slows all servers", { fail_open = true, has_remedy = false, has_backup = false, pages = OUTAGE }, function(site)
  local surge = site.to_fall + 90
  site:start()
  for _, n in ipairs(ALL) do site:become(n, "busy", surge, "healthy") end
  site:wait(surge)
  site:serves(ALL, site.to_rise)
end)

story("the director loses its network", {
  detects_isolation = true, has_backup = false, has_outage = true, pages = { "isolated", "server-down", "service-affected" },
}, function(site, t)
  site:start()
  local unreachable = t:answer("exec.run", { command = "repair" }, { code = 255 })
  for _, n in ipairs(ALL) do site:become(n, "unreachable", 45, "healthy") end
  site:wait(44)
  -- A check that goes down within one interval does so before the other servers are known to be silent too.
  local s = site.settings
  local is_hasty = s.fall == 1 or s.fastinter or s.rules == "keepalived"
  if not is_hasty then site:serves(ALL, 0) end
  -- A run that has begun without the network still fails, which justifies a repair.
  local longest_timeout = 10
  site:wait(1 + longest_timeout)
  unreachable:cancel()
  site:serves(ALL, site.to_rise)
end)

story("clients notice a short failure", { observe = true, has_remedy = false, pages = DOWN }, function(site)
  site:start()
  site:become(1, "dead", 3, "healthy")
  site:server(1):fails_clients()
  site:serves({ 2, 3 }, 2)
  site:serves(ALL, site.to_rise)
end)

----------------------------------------------------------- planned changes --

story("a booting server is added", {}, function(site)
  site:kill(4)
  site:start()
  site:boot(4)
  site:add(4)
  site:serves({ 1, 2, 3, 4 }, site.to_boot + site.to_rise)
end)

story("a registry lists a booting server", { has_registry = true }, function(site)
  site:register(1, 2, 3)
  site:kill(4)
  site:start()
  site:boot(4)
  site:register(1, 2, 3, 4)
  site:wait(site.to_boot + 30)
  site:register(1, 2, 3, 4)
  site:serves({ 1, 2, 3, 4 }, site.to_rise)
end)

story("an edit replaces all servers", {}, function(site)
  site:start()
  site:load { servers = { 4, 5, 6 } }
  site:serves({ 4, 5, 6 }, site.to_rise)
end)

story("a registry replaces all servers", { has_registry = true }, function(site)
  site:register(1, 2, 3)
  site:start()
  site:register(4, 5, 6)
  site:serves({ 4, 5, 6 }, site.to_rise)
end)

story("a roll succeeds", { has_roll = true }, function(site, t)
  site:start()
  t:run "roll"
  assert(site.updates == (site.settings.has_backup and 4 or 3), "want one update of each server")
  site:serves(ALL, site.to_rise)
end)

story("a roll passes idle servers", { has_roll = true, policy = "blue_green", active = "green" }, function(site, t)
  site:start()
  t:run "roll"
  assert(site.updates == 3, "want one update of each server")
  site:serves({ 2, 3 }, site.to_rise)
end)

story("a release is broken", { has_roll = true, has_remedy = false, pages = { "server-down", "job-failed" } }, function(site, t)
  site.update = site.kill
  t:allow_raised_errors()
  site:start()
  pcall(t.run, t, "roll")
  assert(site.updates == 1, "want the roll to stop at the first server")
end)

story("a server is resumed while it boots", {}, function(site, t)
  site:start()
  site:server(1):drain()
  site:wait(10)
  site:boot(1)
  t:wait "1ms" -- A check that has passed in the same instant would confirm the resume.
  site:server(1):resume()
  site:serves(ALL, site.to_boot + site.to_rise)
end)

story("a server is resumed after its boot", {}, function(site)
  site:start()
  site:server(1):drain()
  site:kill(1)
  site:wait(site.to_fall)
  site:boot(1)
  site:wait(site.to_boot + 5)
  site:server(1):resume()
  site:serves(ALL, site.to_rise)
end)

story("a server is off for most of a window", { has_window = true }, function(site)
  local opens, lasts, margin = 600, 1200, 10
  site:start()
  site:wait(opens + margin - site.warm_up)
  site:kill(1)
  site:wait(lasts - 2 * margin - site.to_boot)
  site:boot(1)
  site:serves(ALL, site.to_boot + margin + site.to_rise)
end)

story("blue gives way to green", {
  policy = "blue_green", active = "blue", has_remedy = false, pages = { "server-down", "decision-problem" },
}, function(site)
  site:kill(2, 3)
  site:start()
  site:boot(2, 3)
  site:load { active = "green" }
  site:serves({ 2, 3 }, site.to_boot + site.to_rise)
end)

----------------------------------------------------------------- databases --

story("a database switches over", { policy = "primary", pages = { "service-affected" }, has_outage = true }, function(site)
  site:make_primary(1)
  site:start()
  site:make_primary(nil)
  site:wait(1)
  site:make_primary(2)
  site:serves({ 2 }, math.max(site.to_fall, site.to_rise))
end)

local FAILING_DATABASE = { policy = "primary", has_remedy = false, pages = OUTAGE, has_outage = true }

story("a database fails over", FAILING_DATABASE, function(site)
  site:make_primary(1)
  site:start()
  site:kill(1)
  site:wait(20)
  site:make_primary(2)
  site:serves({ 2 }, math.max(site.to_fall, site.to_rise))
end)

story("the saved primary is dead at a cold start", FAILING_DATABASE, function(site, t)
  t:store("policy.primary tcp 10.0.0.1:80", "192.168.0.1:80")
  site:kill(1)
  site:make_primary(2)
  site:load()
  -- The manual promises a minute after the first result, whatever the schedule.
  site:serves({ 2 }, 75)
end)

-------------------------------------------------------------------- starts --

story("a slow server misses its first check", { timeout = 10, pages = DOWN }, function(site)
  site:become(1, "busy")
  site:load()
  site:wait(3)
  site:become(1, "healthy")
  site:server(1):answers { after = "2s" }
  site:wait(site.settings.timeout)
  site:serves(ALL, site.to_rise)
end)

story("LuaVS reloads and restarts", { has_remedy = false, pages = DOWN }, function(site, t)
  site:kill(3)
  site:start()
  site:serves({ 1, 2 }, 0)
  t:reload()
  site:wait(40)
  t:restart(30)
  site:wait(90)
  site:serves({ 1, 2 }, 0)
  site:boot(3)
  t:reload()
  t:restart()
  site:serves(ALL, site.to_boot + site.to_rise)
end)
