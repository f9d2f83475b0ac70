local PAGER = [[notify.webhook { url = "http://pager/", %s } ]]
local DB = [[virtual_server "10.0.0.2:5432" { name = "db", check = check.tcp {}, real_server "192.168.0.9:5432" } ]]
local WEB_VRRP = [[vrrp "web" { interface = "eth0", id = 51, addresses = { "10.0.0.1" }, %s } ]]
local DB_VRRP = [[vrrp "db" { interface = "eth0", id = 52, addresses = { "10.0.0.2" } } ]]
local HANDLERS = [[on({ "master", "backup", "unfit" }, function(ev) exec.run { ev.kind, ev.vip.name } end) ]]

local function start(t, neighbour, farm)
  t:answer("exec.run", {}, { code = 0 })
  t:load "farm.lua"
  t:edit("--[[DECLARATIONS]]", farm or "")
  t:load "farm_neighbour.lua"
  t:edit("--[[DECLARATIONS]]", neighbour)
  t:wait "30s"
end

for _, c in ipairs {
  { "a notifier covers a file without one", PAGER:format "" .. DB, "", 1 },
  { "a notifier that names services covers no other file", PAGER:format 'services = "db"' .. DB, "", 0 },
  { "a notifier in a file of its own covers a file that has one too", PAGER:format "", 'notify.slack { url = "http://chat/" }', 1 },
  { "a notifier beside a virtual server leaves a file to its own", PAGER:format "" .. DB, 'notify.slack { url = "http://chat/" }', 0 },
  { "a notifier for * covers a file that has its own", PAGER:format 'services = "*"', 'notify.slack { url = "http://chat/" }', 1 },
} do
  test(c[1], function(t)
    start(t, c[2], c[3])
    t:server("web1"):refuses()
    t:wait "1m"
    t:expect_called("http.post", { url = "pager", body = "server-down" }, c[4])
  end)
end

test("a pair pages once for a file without a notifier, and tells of the failover", function(t)
  t:pair()
  start(t, PAGER:format "" .. DB, WEB_VRRP:format "")
  t:wait "1m"
  t:server("web1"):refuses()
  t:wait "90s"
  t:expect_called("http.post", { url = "pager", body = "server-down" }, 1)
  t:master():dies()
  t:wait "90s"
  t:expect_called("http.post", { url = "pager", body = '"kind":"note"', director = t:master() })
end)

test("a file hears only the vrrp of its virtual servers", function(t)
  start(t, DB_VRRP .. WEB_VRRP:format "", HANDLERS .. [[monitor "m" { check = check.tcp {}, real_server "192.168.0.8:1" }]])
  t:expect_called("exec.run", { command = "master web" }, 1)
  t:expect_called("exec.run", { command = "db" }, 0)
  t:reload()
  t:wait "10s"
  t:expect_called("exec.run", { command = "master web" }, 1)
end)

test("a file with a vrrp hears no other", function(t)
  start(t, WEB_VRRP:format "", DB_VRRP .. HANDLERS)
  t:expect_called("exec.run", { command = "master db" }, 1)
  t:expect_called("exec.run", { command = "web" }, 0)
end)

test("a file hears that its vrrp was deleted", function(t)
  start(t, WEB_VRRP:format "", HANDLERS)
  t:edit(WEB_VRRP:format "", "")
  t:wait "1s"
  t:expect_called("exec.run", { command = "backup web" }, 2)
end)

test("a file hears a failover and a stop", function(t)
  t:pair()
  start(t, WEB_VRRP:format "", HANDLERS)
  local calls = {}
  t:answer("exec.run", {}, function(call)
    table.insert(calls, call.command)
    return { code = 0 }
  end)
  t:master():restart "10s"
  t:wait "10s"
  table.sort(calls)
  assert(table.concat(calls, ", ") == "backup web, backup web, master web", table.concat(calls, ", "))
end)

test("master is repeated only for the file whose handler has seen unfit", function(t)
  local own = [[track = { { check.tcp { port = 1 }, name = "app" } }, on = { master = function() exec.run { "own" } end }]]
  start(t, WEB_VRRP:format(own), HANDLERS)
  t:track("app"):refuses()
  t:wait "20s"
  t:track("app"):recovers()
  t:wait "1m"
  t:expect_called("exec.run", { command = "master web" }, 2)
  t:expect_called("exec.run", { command = "own" }, 1)
end)

for declarations, is_error in pairs {
  [ [[on("down", remedy { function() end })]] ] = true,
  [ PAGER:format "" .. [[on({ "up", "quorum_lost" }, function() end)]] ] = true,
  [ [[on("drained", function() end)]] ] = false,
  [ [[on({ "down", "problem" }, function() end)]] ] = false,
  [ [[on("down", function() end) every("1h", function() end)]] ] = false,
  [ [[on("down", function() end) ]] .. DB_VRRP ] = false,
} do
  test("a file without servers: " .. declarations, function(t)
    t:load "farm_neighbour.lua"
    local ok, err = pcall(t.edit, t, "--[[DECLARATIONS]]", declarations)
    assert(ok ~= is_error, err or "it has loaded")
    if is_error then t:expect_logged "never runs, because this file declares no virtual server" end
  end)
end

test("sites with the same VIP have different alert keys", function(t)
  local keys = {}
  t:answer("http.post", { body = "server-down" }, function(call)
    table.insert(keys, call.body:match '"key":"(.-)"')
    return { status = 200 }
  end)
  t:load "farm.lua"
  t:edit("--[[DECLARATIONS]]", PAGER:format 'pause = "1s", batch = 1' .. WEB_VRRP:format "")
  t:wait "30s"
  t:server("web1"):refuses()
  t:wait "1m"
  t:edit("id = 51", "id = 61")
  t:wait "30s"
  t:server("web1"):recovers()
  t:wait "1m"
  assert(#keys == 2 and keys[2] == keys[1], "an open alert has lost its key")
  t:server("web1"):refuses()
  t:wait "1m"
  assert(#keys == 3 and keys[3] ~= keys[1], "another site has the same key")
end)
