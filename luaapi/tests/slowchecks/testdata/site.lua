-- A site knows the true state of its servers, which are numbered. In every story, it is wrong to restart a server that
-- is not dead, to give clients to one that does not run, to leave clients without a regular server, or to page anyone.
-- A story lists its exceptions in `pages` and `has_outage`.

local BACKUP, SORRY = 8, 9

-- LuaVS has this many seconds to act on a result.
local SLACK = 10

-- A story lasts this many seconds beyond its steps, so that a late restart or page is seen.
local AFTERMATH = 75

-- The rotation is judged this often between two checks, and whenever a server changes.
local LOOKS_PER_INTERVAL = 4

local DEFAULTS = { servers = { 1, 2, 3 }, boot = 20, death = "refuses", max = 3, backoff = 60, has_remedy = true, pages = {} }

-- How a server that runs treats its checks. For one that is booting or dead, the setting `death` says that.
local BEHAVIOURS = { healthy = "recovers", busy = "hangs", unreachable = "dies" }

local function addr(n) return "192.168.0." .. n .. ":80" end
local function number_of(text) return tonumber(text:match "192%.168%.0%.(%d)") end

local Site = {}
Site.__index = Site

-- All deadlines follow from the settings. A server always boots within the grace and the backoff of its policy.
local function new_site(t, needs)
  local s = {}
  for _, layer in ipairs { DEFAULTS, require "row", needs } do
    for name, value in pairs(layer) do s[name] = value end
  end
  s.grace = s.boot < 60 and 60 or s.boot + 60
  s.backoff = math.max(s.backoff, s.grace)
  local timeout = s.timeout or 3
  local interval = math.max(s.interval or s.every or 2, s.timeout or 0)
  -- A run that times out after a whole interval skips the next one.
  local between_failures = (s.timeout or 0) < interval and interval or 2 * interval
  return setmetatable({
    t = t, settings = s, objects = {}, lives = {}, rotation = {}, has_entered = {}, repairs = 0, updates = 0,
    interval = interval,
    warm_up = 40 + s.phase * math.max(interval, 20),
    to_boot = s.boot,
    to_fall = interval + ((s.fall or 3) - 1) * between_failures + timeout + SLACK,
    to_rise = math.max(interval, s.downinter or 0) + (s.rise or 2) * interval + timeout + SLACK,
    fallback = s.has_backup and BACKUP or SORRY,
  }, Site)
end

------------------------------------------------------------------- servers --

-- A server that the policy does not declare must be named before the start.
function Site:server(n)
  self.objects[n] = self.objects[n] or self.t:server(addr(n))
  return self.objects[n]
end

-- Returns "healthy", "booting", "busy", "unreachable" or "dead".
function Site:state(n) return self.lives[n] and self.lives[n].state or "healthy" end

-- Sets the state of a server. Further arguments are delays and the states that follow, unless something intervenes.
function Site:become(n, state, delay, ...)
  self:judge_rotation()
  local life, server = { state = state }, self:server(n)
  self.lives[n] = life
  print(("server %d is %s"):format(n, state))
  server[BEHAVIOURS[state] or self.settings.death](server)
  if not delay then return end
  spawn(function(...)
    sleep(delay)
    if self.lives[n] == life then self:become(n, ...) end
  end, ...)
end

function Site:kill(...)
  for _, n in ipairs { ... } do self:become(n, "dead") end
end

function Site:boot(...)
  for _, n in ipairs { ... } do self:become(n, "booting", self.to_boot, "healthy") end
end

-- This is what a remedy and a roll do to a server, unless the story replaces it.
Site.repair, Site.update = Site.boot, Site.boot

function Site:make_primary(primary)
  for _, n in ipairs(self.settings.servers) do
    if self:state(n) == "healthy" then self:server(n):answers { text = n == primary and "primary" or "replica" } end
  end
end

-- Makes the registry list servers, with their true health.
function Site:register(...)
  local list = {}
  for i, n in ipairs { ... } do
    list[i] = { addr(n), weight = 100 }
    if self:state(n) ~= "healthy" then list[i].state, list[i].failing = "drain", true end
  end
  self.t:source("consul", list)
end

------------------------------------------------------------------ director --

function Site:load(changes)
  for name, value in pairs(changes or {}) do self.settings[name] = value end
  self.t:env("SETTINGS", json.encode(self.settings))
  self.t:load "policy.lua"
end

function Site:start()
  self:load()
  self.t:wait(self.warm_up)
  if not self.settings.has_outage then self.t:never_empty "web" end
end

function Site:add(n) self.t:add("web", addr(n)) end

function Site:has_problem(name) return (pcall(self.t.expect_problem, self.t, name)) end

-- Returns the set of the servers that get new clients.
function Site:read_rotation()
  local rotation, service = {}, ipvs.services()[1]
  for _, dest in ipairs(service and service.dests or {}) do
    if dest.weight > 0 then rotation[number_of(tostring(dest))] = true end
  end
  return rotation
end

----------------------------------------------------------------- judgement --

-- Marks the first wrong action in the history. Unlike an error, this also works outside the test function.
function Site:want(is_right, format, ...)
  if is_right or self.wrong then return end
  self.wrong = format:format(...)
  print("WRONG: " .. self.wrong)
end

function Site:judge_rotation()
  local rotation = self:read_rotation()
  for n in pairs(rotation) do
    -- With the rules of keepalived, a new server is up before its first check.
    local starts_as_up = self.settings.rules == "keepalived" and not self.has_entered[n]
    self.has_entered[n] = true
    local may_enter = BEHAVIOURS[self:state(n)] or starts_as_up or self.may_admit_dead
    self:want(self.rotation[n] or may_enter, "server %d enters the rotation, but is %s", n, self:state(n))
  end
  self.rotation = rotation
end

function Site:judge_page(command)
  local name, n = command:match "page (%S+)", number_of(command)
  -- Where a server really fails, it is also true that the next check is far away.
  if name == "failure-unconfirmed" then name = "server-down" end
  local is_listed = false
  for _, allowed in ipairs(self.settings.pages) do is_listed = is_listed or name == allowed end
  local is_untouched = n and not self.lives[n]
  self:want(is_listed and not is_untouched, "false alarm: %s", command)
end

function Site:run_program(command)
  local n = number_of(command)
  if command:find "^repair" then
    self:want(self:state(n) == "dead", "server %d is restarted, but is %s", n, self:state(n))
    self.repairs = self.repairs + 1
    self:repair(n)
  elseif command:find "^update" then
    for other in pairs(self.lives) do
      self:want(self:state(other) == "healthy", "server %d is updated while %d is %s", n, other, self:state(other))
    end
    self.updates = self.updates + 1
    self:update(n)
  else
    self:judge_page(command)
  end
  return { code = 0, after = "10ms" }
end

-- Lets seconds pass, or fewer if a condition holds before. A wrong action ends the story.
function Site:wait(seconds, is_done)
  local step = math.ceil(self.interval / LOOKS_PER_INTERVAL)
  for passed = 0, seconds - 1, step do
    if is_done and is_done() then return end
    self.t:wait(math.min(step, seconds - passed))
    self:judge_rotation()
    if self.wrong then error(self.wrong, 0) end
  end
end

-- Wants exactly these servers in rotation within some seconds.
function Site:serves(servers, seconds)
  self:wait(seconds, function()
    local others = self:read_rotation()
    for _, n in ipairs(servers) do
      if not others[n] then return false end
      others[n] = nil
    end
    return next(others) == nil
  end)
  local addrs = {}
  for i, n in ipairs(servers) do addrs[i] = addr(n) end
  self.t:expect("web", addrs)
end

-- Declares a story, with the settings that it needs.
return function(name, needs, steps)
  test(name, function(t)
    local site = new_site(t, needs)
    t:answer("exec.run", {}, function(call) return site:run_program(call.command) end)
    steps(site, t)
    site:wait(AFTERMATH)
    local has_fallen_back = t:has_served("web", addr(BACKUP)) or t:has_served("web", addr(SORRY))
    assert(needs.has_outage or not has_fallen_back, "the backup or the sorry server has had clients")
  end)
end
