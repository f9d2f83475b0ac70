local servers = { "web1", "web2", "web3", "web4" } -- the names in policy.lua
local first, others = servers[1], { unpack(servers, 2) }
local services = { "http", "https" }
local forwarding = "/proc/sys/net/ipv4/ip_forward"
local page = { url = "pagerduty", body = '"trigger"' }

local function expect_in_rotation(t, names)
  for _, service in ipairs(services) do t:expect(service, names) end
end

local function start(t)
  t:file("secrets.yaml", "{ pager_url: 'https://pagerduty.test/', pager_key: KEY, chat_url: 'https://chat.test/' }")
  t:file(forwarding, "1\n")
  t:answer("exec.run", {}, { after = "5s" })
  t:load "policy.lua"
  t:wait "1m"
  expect_in_rotation(t, servers)
end

-- Declares a test only if the farm is large enough for its story.
local function test_with_servers(minimum, name, body)
  if #servers >= minimum then test(name, body) end
end

test("a hung server is restarted once for both ports, and only the chat is told", function(t)
  start(t)
  t:server(first):hangs()
  t:wait "100s"
  expect_in_rotation(t, others)
  t:expect_called("exec.run", {}, 1)
  t:expect_called("http.post", { url = "chat", body = "Restarting " .. first }, 1)
  t:expect_called("http.post", page, 0)
end)

test("a server that each restart cures for a while is restarted three times in an hour", function(t)
  start(t)
  for _ = 1, 9 do
    t:server(first):answers { status = 500 }
    t:wait "4m"
    t:server(first):recovers()
    t:wait "2m"
  end
  t:expect_called("exec.run", {}, 3)
  t:expect_called("http.post", { url = "chat", body = "Restarting " .. first }, 3)
end)

test("a server that responds has three minutes to start, before and after a restart", function(t)
  start(t)
  t:server(first):answers { status = 503 }
  for restarts = 0, 2 do
    t:wait "3m"
    t:expect_called("exec.run", {}, restarts)
  end
end)

-- One of two servers would still be half.
test_with_servers(3, "a farm that stays mostly down pages once, and is not restarted", function(t)
  start(t)
  for _, name in ipairs(others) do t:server(name):answers { status = 500 } end
  t:wait "1m"
  t:restart()
  t:wait "3m"
  t:expect_called("http.post", page, 0)
  t:reload()
  t:wait "2m"
  t:expect_called("http.post", page, 1)
  t:restart()
  t:wait "2m"
  t:reboot()
  t:wait "2m"
  t:expect_called("http.post", { url = "pagerduty" }, 1)
  t:expect_called("exec.run", {}, 0)

  for _, name in ipairs(others) do t:server(name):recovers() end
  t:wait "1m"
  t:expect_called("http.post", { url = "pagerduty", body = '"resolve"' }, 1)
end)

for event, happen in pairs {
  ["a dead server is drained"] = function(t) t:server(others[1]):drain() end,
  ["a server passes its checks for a moment"] = function(t)
    for i = 2, #others do t:server(others[i]):recovers() end
    t:wait "15s"
    for i = 2, #others do t:server(others[i]):refuses() end
  end,
} do
  -- Two servers must be down after the drain.
  test_with_servers(4, "the page for a farm that is mostly down stays open if " .. event, function(t)
    start(t)
    for _, name in ipairs(others) do t:server(name):refuses() end
    t:wait "6m"
    t:expect_called("http.post", page, 1)
    happen(t)
    t:wait "2m"
    t:expect_called("http.post", { url = "pagerduty" }, 1)
  end)
end

test_with_servers(3, "a farm whose servers keep crashing pages once", function(t)
  start(t)
  for _ = 1, 4 do
    for _, name in ipairs(others) do t:server(name):refuses() end
    t:wait "2m"
    for _, name in ipairs(others) do t:server(name):recovers() end
    t:wait "15s"
  end
  t:expect_called("http.post", page, 1)
end)

test("a resumed server that hangs while it starts is not restarted", function(t)
  start(t)
  t:server(first):drain()
  t:server(first):hangs()
  t:wait "20s"
  t:server(first):resume()
  t:wait "170s"
  t:expect_called("exec.run", {}, 0)
end)

test("a deploy that drains most servers wakes nobody, although one is already down", function(t)
  start(t)
  t:server(first):refuses()
  for i = 2, #others do
    t:server(others[i]):drain()
    t:server(others[i]):answers { status = 503 }
  end
  t:wait "7m"
  t:expect_called("http.post", page, 0)
  t:expect_called("exec.run", {}, 0)
end)

test("a server that is busy for a moment is not restarted", function(t)
  start(t)
  t:server(first):hangs()
  t:expect("https", others, { within = "30s" })
  t:wait "10s"
  t:server(first):recovers()
  t:wait "1m"
  t:expect_called("exec.run", {}, 0)
end)

test("servers that shed load in turns are not restarted", function(t)
  start(t)
  for _, name in ipairs(servers) do
    t:server(name):answers { status = 503 }
    t:wait "20s"
    t:server(name):recovers()
  end
  t:expect_called("exec.run", {}, 0)
end)

test("a slow site stays in service, and wakes nobody", function(t)
  start(t)
  for _, name in ipairs(servers) do t:server(name):answers { after = "3s" } end
  t:wait "2m"
  expect_in_rotation(t, servers)
  t:expect_called("exec.run", {}, 0)
  t:expect_called("http.post", page, 0)
end)

for cause, response in pairs { ["a database outage"] = { status = 500 }, ["a surge"] = { after = "8s" } } do
  test(cause .. " pages once for each port, but removes and restarts nothing", function(t)
    start(t)
    for _, name in ipairs(servers) do t:server(name):answers(response) end
    t:wait "7m"
    expect_in_rotation(t, servers)
    for _, name in ipairs(servers) do
      t:server(name):recovers()
      t:wait(20 / #servers)
    end
    t:wait "2m"
    t:expect_called("exec.run", {}, 0)
    t:expect_called("http.post", page, #services)
  end)
end

test("the servers of another virtual server are not restarted", function(t)
  start(t)
  t:edit("local secrets", [[
    virtual_server "192.0.2.1:81" { check = check.http {}, real_server "192.0.2.2:81", real_server "192.0.2.3:81" }
    local secrets]])
  t:server("192.0.2.2:81"):answers { status = 500 }
  t:wait "3m"
  t:expect_called("exec.run", {}, 0)
end)

test("failing clients take a server out before its checks do", function(t)
  start(t)
  t:server(first):refuses()
  t:server(first):fails_clients()
  t:expect("http", { [first] = 0, unpack(others) }, { within = "1s" })
end)

test("an outage shows the sorry page, pages once for each port, and is resolved", function(t)
  start(t)
  for _, name in ipairs(servers) do t:server(name):refuses() end
  t:wait "30s"
  t:expect("http", { "sorry page" })
  t:expect_called("http.post", page, #services)

  for _, name in ipairs(servers) do t:server(name):recovers() end
  t:wait "2m"
  t:expect_called("http.post", page, #services)
  t:expect_called("http.post", { url = "pagerduty", body = '"resolve"' }, #services)
end)

test("a deleted server finishes its connections", function(t)
  start(t)
  local old = '{ name = "old", ip = "192.0.2.9" },'
  t:edit("local servers = {", "local servers = {" .. old)
  t:wait "10s"
  t:server("old"):connections(40)
  t:edit(old, "")
  t:wait "4m"
  t:expect("http", { ["192.0.2.9:80"] = 0, unpack(servers) })
end)

-- NAT only
test("a director that does not forward is ineligible for the VIP", function(t)
  start(t)
  t:file(forwarding, "0\n")
  t:wait "15s"
  t:expect_problem("vip-unfit", "ip_forward is 0")
end)

test("a closed site pages nobody and is not repaired, even if its machines are switched off", function(t)
  start(t)
  for _, service in ipairs(services) do t:close(service, { duration = "10m" }) end
  for _, name in ipairs(servers) do t:server(name):dies() end
  t:wait "8m"
  for _, name in ipairs(servers) do t:server(name):recovers() end
  t:wait "4m"
  expect_in_rotation(t, servers)
  t:expect_called("exec.run", {}, 0)
  t:expect_called("http.post", page, 0)
end)

test("if the master stops forwarding, the backup takes over, and nobody is paged", function(t)
  local lb1, lb2 = t:pair()
  start(t)
  lb1:track("forwarding"):fails()
  t:wait "1m"
  assert(t:master() == lb2)
  expect_in_rotation(t, servers)
  t:expect_called("http.post", page, 0)
end)
