-- The registry lists three servers. With a leader, it lists the others as failing.
local function list(t, leader)
  local servers = {}
  for i = 1, 3 do
    servers[i] = { "192.168.0." .. i .. ":80", name = "web" .. i, weight = 100 }
    if leader and i ~= leader then servers[i].state, servers[i].failing = "drain", true end
  end
  t:source("registry", servers)
end

local function start(t, options, leader)
  list(t, leader)
  t:load "decision_inputs.lua"
  t:wait "5s"
  t:edit("-- OPTIONS", options)
  t:wait "5s"
end

local function restart(t, name)
  t:server(name):refuses()
  t:wait "3s"
  t:server(name):recovers()
  t:wait "3s"
end

local quorum = 'slow_start = "5m", policy = policy.standard { quorum = 200, sorry_server = "192.168.0.9:80" },'

test("a server in slow start completes the quorum, and still ramps up", function(t)
  start(t, quorum)
  t:server("web2"):refuses()
  restart(t, "web1")
  t:expect("web", { web1 = 2, "web3" })
end)

test("a drain counts a server in slow start as the quorum does", function(t)
  start(t, quorum .. "keep = 1,")
  restart(t, "web1")
  t:server("web2"):drain()
  t:wait "3s"
  t:expect("web", { "web1", "web3" })
  assert(not pcall(function() t:server("web1"):drain() end), "the drain may lose the quorum")
end)

local own_floor = 'slow_start = "5m", policy = function(vs) return vs:up(), { keep_weight = 200 } end,'

for options, may_suspend in pairs { [quorum] = true, [own_floor] = false } do
  test("observe counts a server in slow start as its policy does: " .. options, function(t)
    t:env("EVERY", "1s")
    start(t, options .. "observe = true,")
    restart(t, "web1")
    t:server("web2"):dies()
    t:server("web2"):fails_clients()
    t:wait "500ms"
    assert(t:server("web2").suspect == may_suspend)
  end)
end

-- One of the two delays keeps the failure clear of the periodic reading of the counters.
for _, delay in ipairs { "1s", "3s" } do
  test("on_down = drain spares a connection that has just opened, after " .. delay, function(t)
    start(t, 'policy = policy.standard { on_down = "drain" },')
    t:wait(delay)
    t:server("web1"):connections(1)
    t:server("web1"):answers { status = 503 }
    t:server("web2"):answers { status = 503 }
    t:wait "1s"
    t:expect("web", { web1 = 0, "web3" })
    t:server("web1"):connections(0)
    t:expect("web", { "web3" }, { within = "11s" })
  end)
end

for _, interval in ipairs { "1s", "1m" } do
  for _, options in ipairs { "", 'hold_down = "30s",' } do
    test("the primary follows a registry's switchover with a gap: " .. interval .. " " .. options, function(t)
      t:env("EVERY", interval)
      start(t, "policy = policy.primary {}," .. options, 1)
      t:expect("web", { "web1" })
      list(t, 0)
      t:expect("web", {}, { within = "5s" })
      list(t, 2)
      t:expect("web", { "web2" }, { within = "5s" })
    end)
  end
end

test("a cold start waits for the saved primary, although the registry lists another one first", function(t)
  start(t, "policy = policy.primary {},", 1)
  t:ipvsadm "-D -t 10.0.0.1:80"
  list(t, 2)
  t:restart()
  t:wait "15s"
  t:expect("web", {})
  list(t)
  t:expect("web", { "web1" }, { within = "5s" })
end)
