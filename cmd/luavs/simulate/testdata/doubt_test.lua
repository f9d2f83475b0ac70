local function passing(n) return { "192.168.0." .. n .. ":80", name = "web" .. n } end

local function failing(n, doubt)
  local entry = passing(n)
  entry.state, entry.failing, entry.doubt = "drain", true, doubt
  return entry
end

local function list(t, ...)
  t:source("registry", ...)
  t:wait "10s"
end

local function start(t)
  t:source("registry", { passing(1), passing(2) })
  t:load "doubt.lua"
  t:wait "5s"
end

test("a verdict that nobody can update holds only while another server is up", function(t)
  start(t)
  list(t, { failing(1), passing(2) })
  list(t, nil, "no leader")
  t:expect("web", { "web2" })

  t:never_empty "web"
  t:server("web2"):refuses()
  t:wait "15s"
  t:expect("web", { "web1" })
  t:expect_problem("server-doubted", "cannot update")
  t:reload()
  t:restart()
  t:wait "15s"
  t:expect("web", { "web1" })

  t:server("web2"):recovers()
  t:expect("web", { "web2" }, { within = "5s" })
end)

test("a fresh failure stays a failure", function(t)
  start(t)
  t:server("web2"):refuses()
  list(t, { failing(1), failing(2, "agent") })
  t:expect("web", {})
  list(t, nil, "no leader")
  t:expect("web", { "web1" })
  list(t, { failing(1), failing(2, "agent") })
  t:expect("web", {})
end)

test("a server whose agent has failed is preferred to one that was critical", function(t)
  start(t)
  list(t, { failing(1, "stale"), failing(2, "agent") })
  t:expect("web", { "web2" })
end)

test("a doubt begins no hold-down", function(t)
  start(t)
  t:edit("policy =", 'hold_down = "10m", policy =')
  t:never_empty "web"
  list(t, { failing(1, "agent"), passing(2) })
  t:expect("web", { "web2" })
  t:server("web2"):refuses()
  t:expect("web", { "web1" }, { within = "5s" })
end)

test("a server that the policy does not select takes over from nobody", function(t)
  start(t)
  t:edit("policy.standard {}", 'function(vs) return { vs:find("web1").state == "up" and vs:find "web1" or nil } end')
  t:never_empty "web"
  list(t, { failing(1, "agent"), passing(2) })
  t:expect("web", { "web1" })
end)

test("a doubt does not send clients to the sorry server", function(t)
  start(t)
  t:edit("standard {}", 'standard { quorum = 2, sorry_server = "192.168.0.9:80" }')
  list(t, { failing(1, "agent"), passing(2) })
  t:expect("web", { "web1", "web2" })
end)

test("a starting server does not wait for a failed registry if it is needed", function(t)
  start(t)
  list(t, { passing(1), failing(3) })
  list(t, nil, "no leader")
  t:expect("web", { "web1" })
  t:server("web1"):drain()
  t:expect("web", { "web3" }, { within = "10s" })
end)

local function answer(t, ...)
  for n, role in ipairs { ... } do t:server("web" .. n):answers { text = role } end
  t:wait "10s"
end

-- Makes web1 a primary that has once been promoted itself, and web2 its standby.
local function start_databases(t)
  start(t)
  t:edit("check.http {", 'check.postgresql { role = "primary",')
  t:edit("policy.standard", "policy.primary")
  answer(t, "replica", "primary")
  answer(t, "primary", "replica")
end

for name, servers in pairs {
  ["a failed agent"] = { failing(1, "agent"), passing(2) },
  ["a stale failure"] = { failing(1, "stale"), passing(2) },
  ["a doubted standby"] = { failing(1, "agent"), failing(2, "stale") },
} do
  test("a primary with " .. name .. " keeps its clients until a promotion, and does not get them back", function(t)
    start_databases(t)
    list(t, servers)
    t:expect("web", { "web1" })
    answer(t, "primary", "primary")
    t:expect("web", { "web2" })
    t:server("web2"):refuses()
    t:wait "10s"
    t:expect("web", {})
  end)
end

test("only the earlier of two promoted servers yields, also after a restart", function(t)
  start_databases(t)
  answer(t, "primary", "primary")
  t:restart()
  list(t, { failing(1, "agent"), passing(2) })
  t:expect("web", { "web2" })
  list(t, { passing(1), failing(2, "agent") })
  t:expect("web", { "web2" })
end)

test("a doubted primary does not yield to a drained server", function(t)
  start_databases(t)
  t:server("web2"):drain()
  answer(t, "primary", "primary")
  list(t, { failing(1, "agent"), passing(2) })
  t:expect("web", { "web1" })
end)
