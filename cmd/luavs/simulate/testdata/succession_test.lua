-- When does a primary that is full or doubted lose its clients to another server that claims the role?
-- Every row begins with the primary "old" and its standby "new". Mocks of SQL servers have no run ID.

local OLD, NEW = "192.168.0.1:80", "192.168.0.2:80"

local function list(t, doubt)
  local old = { OLD, name = "old" }
  if doubt then old.state, old.failing, old.doubt = "drain", true, doubt end
  t:source("registry", { old, { NEW, name = "new" } })
end

-- Any other word in a row is a time to wait, except for "weaken", which stands for "fill" or "doubt".
local STEPS = {
  fill = function(t) t:server(OLD):answers { text = "busy" } end,
  doubt = function(t) list(t, "agent") end,
  crash = function(t) t:server(NEW):refuses() end,
  claim = function(t) t:server(NEW):answers { text = "primary" } end,
  follow = function(t) t:server(NEW):answers { text = "replica" } end,
  check_rarely = function(t) t:edit('"primary", every = "1s"', '"primary", every = "30s"') end,
  reload = function(t) t:reload() end,
  restart = function(t) t:restart() end,
  reboot = function(t)
    t:ipvsadm "-D -t 10.0.0.1:80"
    t:restart()
  end,
}

-- The fields fill and doubt name the server that must have the clients in the end.
local ROWS = {
  -- The standby is promoted because of the primary's trouble, of which LuaVS may learn later.
  { "weaken 1m claim 5s",                         fill = "new", doubt = "new" },
  { "weaken claim 5s",                            fill = "new", doubt = "new" },
  { "claim 10s weaken 5s",                        fill = "new", doubt = "new" },
  { "claim 5s restart weaken 5s",                 fill = "new", doubt = "new" },
  { "check_rarely 1m weaken claim 3m",            fill = "new", doubt = "new" },
  { "weaken 1m claim restart 5s",                 fill = "new", doubt = "new" },
  { "weaken 1m claim reboot 1500ms",              fill = "new", doubt = "new" },
  { "weaken 1m claim 1m reboot 5s",               fill = "new", doubt = "new" },
  { "crash 7s follow 7s weaken 7s claim 5s",      fill = "new", doubt = "new" },

  -- The primary went on being healthy.
  { "claim 40s weaken 7s",                        fill = "old", doubt = "old" },
  { "claim 40s restart weaken 7s",                fill = "old", doubt = "old" },
  { "claim 40s weaken 7s reboot 7s",              fill = "old", doubt = "old" },

  -- The standby has crashed, and may have returned empty.
  { "crash 7s claim 40s weaken 7s",               fill = "old", doubt = "old" },
  { "crash 7s claim 3s weaken 7s",                fill = "old", doubt = "old" },
  { "crash 7s weaken 7s claim 7s",                fill = "old", doubt = "old" },
  { "crash 7s weaken 7s reload claim 7s",         fill = "old", doubt = "old" },
  { "crash 7s weaken 7s restart 7s claim 7s",     fill = "old", doubt = "old" },
  { "crash 7s weaken 7s claim reboot 7s",         fill = "old", doubt = "old" },
  { "doubt 7s crash 7s claim 7s weaken 7s",       fill = "old", doubt = "old" },
  { "weaken 7s crash 7s claim 5s",                fill = "old", doubt = "old" },
  { "weaken 7s crash 1s claim 5s",                fill = "old", doubt = "old" },
  { "weaken 7s crash 1s claim restart 7s",        fill = "old", doubt = "old" },
  { "weaken 7s crash 1s claim reboot 7s",         fill = "old", doubt = "old" },
}

local function play(t, steps)
  for word in steps:gmatch "%S+" do
    if STEPS[word] then STEPS[word](t) else t:wait(word) end
  end
end

local function start(t)
  list(t)
  t:load "doubt.lua"
  t:wait "5s"
  t:server(OLD):answers { text = "primary" }
  STEPS.follow(t)
  t:edit("check.http {", 'check.postgresql { role = "primary",')
  t:edit("policy.standard", "policy.primary")
  t:wait "1m"
  t:expect("web", { "old" })
end

for _, row in ipairs(ROWS) do
  for _, weakness in ipairs { "fill", "doubt" } do
    local steps = row[1]:gsub("weaken", weakness)
    test(steps, function(t)
      start(t)
      play(t, steps)
      t:expect("web", { row[weakness] })

      list(t)
      t:server(OLD):answers { text = "primary" }
      t:wait "2m"
      t:expect("web", { row[weakness] })
    end)
  end
end

test("a full primary yields at any time to a promoted standby that already shares its clients", function(t)
  start(t)
  t:edit("policy.primary", "policy.standard")
  STEPS.claim(t)
  t:wait "1m"
  STEPS.fill(t)
  t:expect("web", { "new" }, { within = "7s" })
end)

test("a promotion does not hand the clients to a third server that has returned empty", function(t)
  local THIRD = "192.168.0.3:80"
  start(t)
  local servers = { { OLD, name = "old" }, { NEW, name = "new" }, { THIRD, name = "third" } }
  t:source("registry", servers)
  t:wait "5s"
  t:server(THIRD):answers { text = "replica" }
  STEPS.crash(t)
  t:wait "7s"
  STEPS.claim(t)
  t:wait "1m"

  STEPS.fill(t)
  t:wait "7s"
  t:server(THIRD):answers { text = "primary" }
  t:wait "7s"
  t:expect("web", { "old" })

  STEPS.follow(t)
  t:expect("web", { "third" }, { within = "7s" })
end)

test("the alert about a full primary names the command that moves its clients", function(t)
  start(t)
  play(t, "fill 7s crash 7s claim 20s")
  t:expect_problem("split-brain", "new accepts writes, and old is too full to report its role")
  t:expect_problem("split-brain", "luavs maintenance 192.168.0.1:80 --service 'tcp 10.0.0.1:80'")

  t:server(OLD):maintenance()
  t:wait "10s"
  t:expect("web", { "new" })
  t:expect_no_problem "split-brain"
end)

test("maintenance ends the alert about a replaced primary", function(t)
  start(t)
  play(t, "doubt 7s claim 20s")
  t:expect_problem("split-brain", "old, new all accept writes")
  t:expect_no_problem("split-brain", "luavs maintenance")

  t:server(OLD):maintenance()
  t:wait "10s"
  t:expect_no_problem "split-brain"
end)

local function bulk(text) return "$" .. #text .. "\r\n" .. text .. "\r\n" end

local function redis(role, run_id)
  local text = "+PONG\r\n" .. bulk("role:" .. role .. "\r\nmaster_link_status:up")
  if run_id then text = text .. bulk("run_id:" .. run_id) end
  return { text = text }
end

for _, interruption in ipairs { "reload", "restart", "reboot" } do
  for run_id, want in pairs { first = "new", second = "old" } do
    test("a standby claims the role in its " .. run_id .. " run during a " .. interruption, function(t)
      start(t)
      t:server(OLD):answers(redis "master")
      t:server(NEW):answers(redis("slave", "first"))
      t:edit('check.postgresql { role = "primary",', 'check.redis { role = "master",')
      play(t, "7s doubt 7s")

      t:server(NEW):answers(redis("master", run_id))
      play(t, interruption .. " 7s")
      t:expect("web", { want })
    end)
  end
end
