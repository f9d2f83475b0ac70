local all, held = { "web1", "web2", "web3" }, { "web2", "web3" }

local function start(t, clock)
  t:clock("2026-06-07 " .. clock)
  t:answer("http.get", {})
  t:load "window.lua"
  t:wait "5s"
end

local function called(t, times)
  for what, n in pairs(times) do t:expect_called("http.get", { url = what }, n) end
end

test("a window holds its servers and runs each handler once", function(t)
  start(t, "01:59")
  t:expect("web", all)
  t:wait "56s"
  t:expect("web", held)
  t:expect("shift", { "night" })
  t:wait "1m"
  t:reload()
  t:restart()
  t:wait "1m"
  t:expect("web", held)
  t:wait "9m"
  t:expect("web", all)
  t:expect("shift", { "day" })
  t:restart()
  t:wait "1m"
  called(t, { enter = 1, leave = 1 })
end)

test("a first start inside it holds declared and discovered servers", function(t)
  start(t, "02:05")
  t:expect("web", held)
  t:expect("found", { "found2" })
end)

test("it starts and ends while the daemon is stopped", function(t)
  start(t, "01:59")
  t:restart "2m"
  t:expect("web", held)
  t:wait "1m"
  t:restart "1h"
  t:wait "5s"
  t:expect("web", all)
  called(t, { enter = 1, leave = 1 })
end)

test("a server that died while the daemon was stopped does not return", function(t)
  start(t, "02:05")
  t:server("web1"):refuses()
  t:restart "1h"
  for _ = 1, 20 do
    t:expect("web", held)
    t:wait "500ms"
  end
end)

test("an edit releases its servers", function(t)
  start(t, "02:05")
  t:edit('"10m"', '"1m"')
  t:wait "1m"
  t:expect("web", all)
  called(t, { enter = 0, leave = 1 })
end)

test("deleting it releases its servers", function(t)
  start(t, "02:06")
  t:reload "owners.lua"
  t:expect("web", { "web1", "web2" }, { within = "5s" })
end)

test("an interrupted handler runs again", function(t)
  start(t, "02:05")
  t:restart()
  t:wait "1m"
  called(t, { enter = 1 })
end)

test("a slow enter does not delay leave", function(t)
  start(t, "02:09:50")
  t:wait "6s"
  called(t, { enter = 0, leave = 1 })
end)

test("the window and the operator do not end each other's maintenance", function(t)
  start(t, "02:05")
  t:server("web1"):drain()
  t:server("web1"):resume()
  local _, err = pcall(function() t:server("web1"):resume() end)
  assert(err:find "window backup", err)
  t:wait "10s"
  t:expect("web", held)
  t:server("web1"):maintenance "bad disk"
  t:wait "10m"
  t:expect("web", held)
end)

test("except suspends a check, a remedy and a notifier", function(t)
  start(t, "02:05")
  t:server("web2"):refuses()
  t:server("web3"):refuses()
  t:wait "4m"
  t:expect("web", { "web3" })
  called(t, { repair = 0, notify = 0 })
  t:wait "90s"
  t:expect("web", { "web1" })
  called(t, { repair = 2, notify = 1 })
end)

test("a check that is down when it is suspended stays down until it passes", function(t)
  start(t, "01:59")
  t:server("web3"):refuses()
  t:wait "3m"
  t:expect("web", { "web2" })
  t:server("web3"):recovers()
  t:expect("web", held, { within = "10s" })
end)

test("during runs a check only inside the window", function(t)
  start(t, "01:58")
  t:edit("tcp { except", "tcp { during")
  t:server("web3"):refuses()
  t:wait "1m"
  t:expect("web", all)
  t:wait "2m"
  t:expect("web", { "web2" })
end)
