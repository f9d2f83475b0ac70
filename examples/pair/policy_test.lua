-- Run these tests with "luavs test policy.lua". They use only the names in the policy, so they still pass
-- after you have replaced its addresses or deleted its notifier.
local servers = { "web1", "web2" }
local first, others = servers[1], { unpack(servers, 2) }

local function expect_in_rotation(t, names)
  t:expect("http", names, { within = "30s" })
  t:expect("https", names, { within = "30s" })
end

local function start(t)
  t:load "policy.lua"
  expect_in_rotation(t, servers)
end

test("a server that hangs leaves both ports, and returns when it recovers", function(t)
  start(t)
  t:server(first):hangs()
  expect_in_rotation(t, others)
  t:wait "10s"
  t:expect_problem("server-down", first)
  t:server(first):recovers()
  expect_in_rotation(t, servers)
end)

test("servers that are slow, but respond within three seconds, stay up", function(t)
  start(t)
  t:server(first):answers { after = "2s" }
  t:wait "1m"
  expect_in_rotation(t, servers)
  t:expect_no_problem()
end)

test("if only the health page breaks everywhere, HTTP clients get the sorry page", function(t)
  start(t)
  for _, name in ipairs(servers) do t:server(name):answers { status = 500 } end
  t:wait "1m"
  t:expect("http", { "sorry page" })
end)

test("while all servers are stopped, HTTP clients get the sorry page", function(t)
  start(t)
  for _, name in ipairs(servers) do t:server(name):refuses() end
  t:expect("http", { "sorry page" }, { within = "30s" })
  t:server(first):recovers()
  expect_in_rotation(t, { first })
end)

test("if the master dies, the backup serves, and keeps a drained server out", function(t)
  local _, lb2 = t:pair()
  start(t)
  t:server(first):drain()
  t:wait "1s"
  t:master():dies()
  expect_in_rotation(t, others)
  assert(t:master() == lb2)
end)
