local function start(t, declarations)
  t:answer("exec.run", {}, { after = "10s" })
  t:load "remedy_subjects.lua"
  t:edit("-- DECLARATIONS", declarations)
  t:wait "70s"
end

local function expect_restarts(t, name, times) t:expect_called("exec.run", { command = name }, times) end

local two_protocols = [[
virtual_server "10.0.0.1:80" { name = "vpn", protocol = "udp", check = page "vpn", policy = policy.standard {},
  real_server "192.168.0.2:80" { name = "vpn1" } }
on("quorum_lost", remedy { restart })]]

for recovers, restarts in pairs { [true] = 0, [false] = 1 } do
  test("the second protocol waits for a first that stays broken; it recovers: " .. tostring(recovers), function(t)
    start(t, two_protocols)
    t:server("blog1"):refuses()
    t:wait "4s"
    t:server("vpn1"):refuses()
    t:wait "10m50s"
    expect_restarts(t, "vpn", 0)
    if recovers then t:server("vpn1"):recovers() end
    t:wait "40s"
    expect_restarts(t, "blog", 1)
    expect_restarts(t, "vpn", restarts)
  end)
end

local one_program = [[
for _, protocol in ipairs { "tcp", "udp" } do
  virtual_server "10.0.0.1:53" { name = "dns-" .. protocol, protocol = protocol, policy = policy.standard {},
    real_server "192.168.0.3:53", %s }
end
on(%q, remedy { %s, restart })]]

for name, row in pairs {
  ["it boots for longer than the backoff"] = { "check = check.tcp {}", "quorum_lost", 'backoff = "5s"' },
  ["its checks are slow"] = { 'check = check.tcp { every = "5m", fall = 1 }', "quorum_lost", "max = 3" },
  ["its checks are slow, and max is 1"] = { 'check = check.tcp { every = "5m", fall = 1 }', "quorum_lost", "max = 1" },
  ["it boots for longer than grace"] = { "check = check.tcp {}", "quorum_lost", 'backoff = "5s", grace = "5s"' },
  ["it is held down"] = { 'check = check.tcp {}, hold_down = "5m"', "quorum_lost", "max = 3" },
  ["the event has no state"] = { "check = check.tcp {}", "problem",
    'only_if = function(ev) return ev.name == "service-affected" end' },
} do
  test("one program for both protocols is restarted once: " .. name, function(t)
    start(t, one_program:format(unpack(row)))
    local restarts = 0
    t:answer("exec.run", {}, function()
      restarts = restarts + 1
      spawn(function() sleep "30s" t:server("192.168.0.3"):recovers() end)
      return { after = "10s" }
    end)
    t:server("192.168.0.3"):refuses()
    for _ = 1, 60 do
      t:wait "20s"
      t:expect_no_problem "remedy-gave-up"
    end
    assert(restarts == 1, restarts .. " restarts")
  end)
end

-- A simulated server opens both protocols at once, so these checks ask a mock.
local separate_ports = [[
check = check.lua { every = "1s", function() return http.get("http://status.example.org/" .. protocol) ~= nil end }]]

for delay, restarts in pairs { ["15s"] = 0, ["45s"] = 0, ["2m"] = 1 } do
  test("after a slow start, the second protocol has a grace period of its own; it opens after " .. delay, function(t)
    t:answer("http.get", {}, { status = 200 })
    start(t, one_program:format(separate_ports, "quorum_lost", "max = 3"))
    local tcp_outage = t:answer("http.get", { url = "tcp" }, "refuses")
    t:wait "4s"
    local udp_outage = t:answer("http.get", { url = "udp" }, "refuses")
    t:wait "3m"
    tcp_outage:cancel()
    t:wait(delay)
    udp_outage:cancel()
    t:wait "3m"
    expect_restarts(t, "dns-tcp", 1)
    expect_restarts(t, "dns-udp", restarts)
  end)
end

test("a slow program is restarted once, although its protocols use different ports", function(t)
  start(t, [[
for protocol, port in pairs { tcp = 8053, udp = 5353 } do
  virtual_server "10.0.0.1:53" { name = "dns-" .. protocol, protocol = protocol, policy = policy.standard {},
    check = check.tcp {}, real_server("192.168.0.3:" .. port) }
end
on("quorum_lost", remedy { restart })]])
  t:server("192.168.0.3"):refuses()
  t:wait "3m"
  t:server("192.168.0.3"):recovers()
  t:wait "15m"
  expect_restarts(t, "dns-", 1)
end)

test("a slow program is restarted once, although no server is listed while it starts", function(t)
  t:source("members", { "192.168.0.3:53" })
  start(t, [[
for _, protocol in ipairs { "tcp", "udp" } do
  virtual_server "10.0.0.1:53" { name = "dns-" .. protocol, protocol = protocol, policy = policy.standard {},
    check = check.tcp {}, servers_from = source.dns { name = "members", port = 53, allow_empty = true } }
end
on("quorum_lost", remedy { restart })]])
  t:source("members", {})
  t:wait "3m"
  t:source("members", { "192.168.0.3:53" })
  t:wait "15m"
  expect_restarts(t, "dns-", 1)
end)

test("a second program on the same machine gets its attempt, although the first stays broken", function(t)
  start(t, one_program:format("check = check.tcp {}", "quorum_lost", "max = 3"))
  t:server("192.168.0.3"):refuses()
  t:wait "9m"
  expect_restarts(t, "dns-", 1)
  t:wait "3m"
  expect_restarts(t, "dns-tcp", 1)
  expect_restarts(t, "dns-udp", 1)
end)

local tracked = [[
vrrp "site" { interface = "eth0", id = 7, addresses = "10.0.0.1", track = { { check.tcp { port = 81 }, name = "proxy" } } }
on("unfit", remedy { backoff = "2m", restart })]]

for name, interrupt in pairs {
  wait = function() end,
  reload = function(t) t:reload() end,
  restart = function(t) t:restart() end,
} do
  for recovers, restarts in pairs { [true] = 1, [false] = 2 } do
    test(("an attempt for unfit is pending during a %s; it recovers: %s"):format(name, tostring(recovers)), function(t)
      start(t, tracked)
      t:track("proxy"):refuses()
      t:wait "20s"
      t:track("proxy"):recovers()
      t:wait "20s"
      t:track("proxy"):refuses()
      t:wait "20s"
      interrupt(t)
      t:wait "20s"
      expect_restarts(t, "site", 1)
      if recovers then t:track("proxy"):recovers() end
      t:wait "2m"
      expect_restarts(t, "site", restarts)
    end)
  end
end

test("a reload does not repeat a finished attempt for unfit", function(t)
  start(t, tracked)
  t:track("proxy"):refuses()
  t:wait "30s"
  t:reload()
  t:wait "3m"
  expect_restarts(t, "site", 1)
end)

local shop = [[
virtual_server "10.0.0.2:80" { name = "shop", real_server "192.168.0.1:80", %s }
on("down", remedy { per = %q, max = 1, restart })]]

local faults = {
  fails = function(server) server:answers { status = 503 } end,
  hangs = function(server) server:hangs() end,
  refuses = function(server) server:refuses() end,
}

for _, row in ipairs {
  { "fails", 'check = check.tcp { every = "1m" }', restarts = 1 },
  { "fails", "check = check.icmp {}", restarts = 1 },
  { "fails", 'check = check.ttl { ttl = "1m" }', restarts = 1 },
  { "fails", "check = check.http { port = 9200 }", restarts = 1 },
  { "fails", 'check = check.http { status = 503, every = "1m" }', restarts = 0 },
  { "hangs", "check = check.tcp {}", restarts = 1 },
  { "fails", 'check = check.http { cron = "0 3 1 6 *" }', restarts = 1 },
  { "fails", 'check = page "shop", fail_open = true', restarts = 1 },
  { "fails", "", restarts = 1 },
  { "refuses", "", restarts = 1 },
  { "refuses", "", per = "machine", restarts = 0 },
} do
  local fault, fields, per = row[1], row[2], row.per or "server"
  test(("the last %s of another VIP with {%s} %s"):format(per, fields, fault), function(t)
    start(t, shop:format(fields, per))
    faults[fault](t:server "192.168.0.1:80")
    t:wait "3m"
    expect_restarts(t, "blog", row.restarts)
  end)
end

test("a monitor has no clients for which its only server must be spared", function(t)
  start(t, [[
monitor "ssh" { check = check.tcp {}, real_server "192.168.0.1:22" }
on("down", remedy { per = "machine", restart })]])
  t:server("192.168.0.1:80"):answers { status = 500 }
  t:wait "30s"
  expect_restarts(t, "blog", 1)
end)
