local function start(t, old, new)
  t:load "restarts.lua"
  t:wait "5s"
  t:edit(old, new)
  t:wait "10s"
end

local function reboot(t)
  t:ipvsadm "-D -t 10.0.0.1:80"
  t:restart()
end

local function blue_green(active)
  return 'policy = policy.blue_green { blue = { "192.168.0.1:80" }, green = { "192.168.0.2:80" }, active = ' .. active .. " }"
end

local function repair(call) return 'on("down", remedy { function(ev) ev.server:' .. call .. ' sleep "5m" end })' end

for name, interrupt in pairs {
  reload = function(t) t:reload() end,
  restart = function(t) t:restart() end,
  reboot = reboot,
} do
  for result, options in pairs { green = blue_green "setting", ["100%"] = "policy = policy.canary { share = setting }" } do
    test(result .. " from a callback that now fails survives a " .. name, function(t)
      t:file("/etc/luavs/setting", result)
      start(t, "-- OPTIONS", options)
      t:file("/etc/luavs/setting", nil)
      interrupt(t)
      t:wait "20s"
      t:expect_error "function failed"
      t:expect("web", { "b" })
    end)
  end

  test("a fixed group still serves if a new callback fails, after a " .. name, function(t)
    start(t, "-- OPTIONS", blue_green '"green"')
    t:edit('active = "green"', "active = setting")
    t:wait "10s"
    interrupt(t)
    t:wait "20s"
    t:expect_error "function failed"
    t:expect("web", { "b" })
  end)

  test("a pending switch survives a " .. name, function(t)
    start(t, "-- OPTIONS", blue_green '"blue"')
    t:server("b"):refuses()
    t:wait "10s"
    t:edit('"blue"', '"green"')
    t:wait "10s"
    interrupt(t)
    t:wait "20s"
    t:expect("web", { "a" })
    t:server("b"):recovers()
    t:expect("web", { "b" }, { within = "10s" })
  end)

  test("a suspended check stays down after a " .. name, function(t)
    t:clock "2026-06-07 00:59"
    start(t, 'every = "1s"', 'every = "1s", except = night')
    t:server("b"):refuses()
    t:wait "2m"
    interrupt(t)
    t:wait "20s"
    t:expect("web", { "a" })
    t:server("b"):recovers()
    t:expect("web", { "a", "b" }, { within = "10s" })
  end)

  for _, call in ipairs { "drain()", 'maintenance { owner = "repair" }' } do
    test("a remedy's " .. call .. " ends if it is cancelled by a " .. name, function(t)
      start(t, "-- HANDLERS", repair(call))
      t:server("b"):refuses()
      t:wait "20s"
      t:server("b"):recovers()
      t:wait "20s"
      t:expect("web", { "a" })
      interrupt(t)
      t:expect("web", { "a", "b" }, { within = "20s" })
    end)
  end

  test("a remedy runs again after a " .. name .. ", and a finished run keeps its drain", function(t)
    start(t, "-- HANDLERS", repair "drain()")
    t:server("b"):refuses()
    t:wait "20s"
    interrupt(t)
    t:wait "10m"
    t:expect_logged 'run="2"'
    t:server("b"):recovers()
    interrupt(t)
    t:wait "20s"
    t:expect("web", { "a" })
  end)
end

test("deleting a running remedy ends its drains, but not an operator's", function(t)
  local handler = repair 'drain() ev.service:find("a"):drain()'
  start(t, "-- HANDLERS", handler)
  t:server("b"):refuses()
  t:wait "20s"
  t:server("b"):maintenance "bad disk"
  t:server("b"):recovers()
  t:edit(handler, "")
  t:wait "20s"
  t:expect("web", { "a" })
end)

-- Makes b the primary, while a claims the role too.
local function split_brain(t, options)
  start(t, "-- OPTIONS", "policy = policy.primary " .. options)
  t:edit('every = "1s"', 'every = "1s", fall = 20')
  t:server("a"):refuses()
  t:wait "30s"
  t:server("a"):recovers()
  t:wait "10s"
  t:expect("web", { "b" })
end

for _, options in ipairs { "{}", '{ sorry_server = "192.168.0.9:80" }' } do
  for outage, primary in pairs { ["15s"] = "b", ["25s"] = "a" } do
    test("fall applies to primary " .. options .. " that fails for " .. outage .. " after a reboot", function(t)
      split_brain(t, options)
      t:server("b"):refuses()
      reboot(t)
      t:wait(outage)
      t:server("b"):recovers()
      t:wait "10s"
      t:expect("web", { primary })
    end)
  end
end

-- Lets the primary b go down while a has failed too, but not yet often enough to be down.
local function fail_over_to_a_failing_server(t, options)
  split_brain(t, options)
  t:server("b"):refuses()
  t:wait "10s"
  t:server("a"):refuses()
  t:expect("web", { "a" }, { within = "15s" })
end

for _, options in ipairs { "{}", '{ sorry_server = "192.168.0.9:80" }' } do
  test("primary " .. options .. " returns to its server after an outage of all", function(t)
    fail_over_to_a_failing_server(t, options)
    t:wait "20s"
    t:server("a"):recovers()
    t:server("b"):recovers()
    t:wait "10s"
    t:expect("web", { "b" })
  end)
end

test("a server that took over while it was failing becomes the primary once it passes", function(t)
  fail_over_to_a_failing_server(t, "{}")
  t:server("a"):recovers()
  t:wait "5s"
  t:server("b"):recovers()
  t:wait "10s"
  reboot(t)
  t:wait "10s"
  t:expect("web", { "a" })
end)

test("a server becomes the primary although another of its checks keeps failing", function(t)
  start(t, "-- OPTIONS", "policy = policy.primary {}")
  t:edit('check.tcp { every = "1s" }', '{ check.tcp { every = "1s" }, check.http { every = "1s", fall = 1000 } }')
  t:wait "5s"
  t:server("b"):answers { status = 503 }
  t:server("a"):refuses()
  t:wait "30s"
  t:server("a"):recovers()
  t:server("b"):recovers()
  reboot(t)
  t:wait "10s"
  t:expect("web", { "b" })
end)

test("a server becomes the primary although it has failures that do not count", function(t)
  start(t, "-- OPTIONS", "policy = policy.primary {}")
  t:edit('check.tcp { every = "1s" }', 'check.http { every = "1s", fall = { 3, status = 0 } }')
  t:wait "5s"
  t:server("b"):answers { status = 503 }
  t:wait "5s"
  t:server("a"):drain()
  t:wait "5s"
  t:server("a"):resume()
  t:server("b"):recovers()
  reboot(t)
  t:wait "10s"
  t:expect("web", { "b" })
end)

test("the primary stays when the VIP changes", function(t)
  split_brain(t, "{}")
  t:edit("10.0.0.1:80", "10.0.0.2:80")
  t:wait "20s"
  t:expect("web", { "b" })
end)
