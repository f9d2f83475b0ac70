-- These stories try fail_open on a site that already has a fault.

local ALL = { "web1", "web2", "web3" }
local SORRY = "192.168.0.9:80"
local WITH_SORRY = 'policy = policy.standard { sorry_server = "' .. SORRY .. '" }'

local BEHAVIOURS = {
  healthy = function(server) server:answers { status = 200 } end,
  slow = function(server) server:answers { after = "1500ms" } end,
  broken = function(server) server:answers { status = 503 } end,
  frozen = function(server) server:hangs() end,
  killed = function(server) server:refuses() end,
  silent = function(server) server:dies() end,
}

local function become(t, behaviour, names, duration)
  for _, name in ipairs(names) do BEHAVIOURS[behaviour](t:server(name)) end
  t:wait(duration or "10s")
end

local function start(t, fields, kind_of_check)
  t:env("CHECK", kind_of_check or "http")
  t:load "fail_open.lua"
  if fields then t:edit("fail_open = true", "fail_open = true, " .. fields) end
  t:wait "10s"
end

-- Pairs of faults -------------------------------------------------------------------------------

-- Each policy uses web1 and web2 together while web3 is down. Some would prefer web3 if it were up.
local POLICIES = {
  "nil",
  "function(vs) return vs:up() end",
  'policy.standard { sorry_server = "' .. SORRY .. '" }',
  'policy.standard { backups = { "192.168.0.3:80" } }',
  'policy.standard { backups = { { "192.168.0.1:80", "192.168.0.2:80" } } }',
  "policy.keepalived {}",
  "policy.haproxy {}",
  "policy.ldirectord {}",
  "policy.weighted { function() return 1 end }",
  'policy.canary { share = "20%" }',
  'policy.blue_green { active = "green", fall_back = true, '
    .. 'blue = { tags = { slot = "blue" } }, green = { tags = { slot = "green" } } }',
}

local INTERRUPTIONS = {
  function() end,
  function(t) t:reload() end,
  function(t) t:restart() end,
  function(t)
    t:server("web3"):drain()
    t:server("web3"):resume()
  end,
}

local function interrupt(t)
  INTERRUPTIONS[math.random(#INTERRUPTIONS)](t)
  t:wait "4s"
end

local function play_pair(t, policy, earlier, incident)
  local others = { "web1", "web2" }
  start(t, "policy = " .. policy)
  become(t, earlier, { "web3" }, math.random(10, 50))
  interrupt(t)
  t:wait(math.random(60, 90))
  t:expect("web", others)
  t:never_empty "web"

  -- The servers that fail together stay, and the third stays out even if it accepts connections again.
  become(t, incident, { "web1" }, math.random(1, 40))
  become(t, incident, { "web2" })
  t:expect("web", others)
  become(t, "broken", { "web3" })
  interrupt(t)
  t:expect("web", others)

  -- A busy server leaves only when the one that has recovered has room.
  become(t, "healthy", { "web1" }, "6s")
  interrupt(t)
  t:expect("web", incident == "broken" and { "web1" } or others)
  t:expect("web", { "web1" }, { within = "25s" })

  -- Passing its check ends the third server's past.
  become(t, "healthy", { "web3" })
  become(t, "killed", others)
  become(t, incident, { "web3" })
  t:expect("web", { "web3" })
end

local seed = 0
for _, policy in ipairs(POLICIES) do
  for _, earlier in ipairs { "broken", "frozen", "killed", "silent" } do
    for _, incident in ipairs { "slow", "broken" } do
      seed = seed + 1
      local own_seed = seed
      test(("one is %s, and later the others are %s, with the policy %s"):format(earlier, incident, policy), function(t)
        math.randomseed(own_seed)
        play_pair(t, policy, earlier, incident)
      end)
    end
  end
end

test("policy.primary gives no writes to a busy server while its successor is busy too", function(t)
  become(t, "broken", { "192.168.0.2:80", "192.168.0.3:80" })
  start(t, "policy = policy.primary {}")
  become(t, "slow", { "web1", "web2" })
  t:expect("web", { "web1" })
  become(t, "healthy", { "web2" }, "6s")
  t:expect("web", { "web2" })
end)

-- A fault of its own ----------------------------------------------------------------------------

for name, event in pairs {
  ["a reboot"] = function(t)
    t:ipvsadm "-D -t 10.0.0.1:80"
    t:restart "1m"
  end,
  ["an edit of the check"] = function(t) t:edit("return check.http { timeout = 1 }", 'return check.http { path = "/ready" }') end,
} do
  test("a server that failed long before stays out after " .. name, function(t)
    start(t)
    become(t, "broken", { "web3" }, "2m")
    become(t, "slow", { "web1", "web2" })
    event(t)
    t:wait "20s"
    t:expect("web", { "web1", "web2" })
  end)
end

test("a server that failed long before stays out if fail_open is added in the outage", function(t)
  start(t)
  t:edit("fail_open = true", "fail_open = false")
  become(t, "broken", { "web3" }, "2m")
  become(t, "slow", { "web1", "web2" }, "5m")
  t:edit("fail_open = false", "fail_open = true")
  t:expect("web", { "web1", "web2" }, { within = "5s" })
end)

test("a server that failed long before does not replace the sorry server", function(t)
  start(t, WITH_SORRY)
  become(t, "broken", { "web3" }, "2m")
  become(t, "killed", { "web1", "web2" })
  t:expect("web", { SORRY })
end)

test("servers that failed long before serve only clients who would be refused", function(t)
  start(t)
  become(t, "broken", { "web2", "web3" }, "2m")
  become(t, "killed", { "web1" })
  t:expect("web", { "web2", "web3" })
  become(t, "slow", { "web2" })
  t:expect("web", { "web2", "web3" })
  become(t, "slow", { "web1" })
  t:expect("web", { "web1", "web2" }) -- web2 is busy with its clients
  become(t, "healthy", { "web1" }, "30s")
  t:expect("web", { "web1" })
end)

test("servers that failed long before do not replace a sorry page", function(t)
  start(t, 'sorry_redirect = "https://status.example.org/"')
  become(t, "broken", { "web3" }, "2m")
  become(t, "killed", { "web1", "web2" })
  t:expect("web", { "sorry page" })
end)

test("a server that failed long before gets no writes", function(t)
  become(t, "broken", { "192.168.0.2:80", "192.168.0.3:80" })
  start(t, "policy = policy.primary {}")
  t:wait "2m"
  become(t, "killed", { "web1" })
  t:expect("web", {})
end)

test("a server that failed long before is no last resort while the clients' port is closed", function(t)
  start(t, nil, "health_port")
  become(t, "broken", { "192.168.0.2:81", "192.168.0.3:81" }, "2m")
  become(t, "killed", { "192.168.0.3:80", "192.168.0.1:80", "192.168.0.1:81" })
  t:expect("web", { "web2" })
end)

test("servers that were killed together return when they accept connections", function(t)
  start(t, WITH_SORRY)
  become(t, "killed", ALL, "5m")
  become(t, "slow", { "web1" }, "2m")
  become(t, "slow", { "web2" })
  t:expect("web", { "web1", "web2" })
end)

test("a verdict holds through timeouts and a restart", function(t)
  start(t, WITH_SORRY, "verdict")
  become(t, "broken", ALL)
  become(t, "frozen", ALL)
  t:restart()
  t:wait "10s"
  t:expect("web", { SORRY })
end)

-- Busy servers ----------------------------------------------------------------------------------

test("a full listen queue may drop handshakes for 20 seconds", function(t)
  start(t, WITH_SORRY)
  become(t, "slow", ALL)
  become(t, "silent", { "web1", "web2" }, "20s")
  t:expect("web", ALL)
  t:expect("web", { "web3" }, { within = "10s" })
end)

for fields, want in pairs { [WITH_SORRY] = { SORRY }, ["policy = nil"] = ALL } do
  test("if all busy servers drop handshakes, they leave at once only for a sorry server: " .. fields, function(t)
    start(t, fields)
    become(t, "slow", ALL)
    become(t, "silent", ALL, "8s")
    t:expect("web", want)
  end)
end

test("a busy server leaves at once if it refuses connections", function(t)
  start(t)
  become(t, "slow", ALL)
  become(t, "killed", { "web1" }, "3s")
  t:expect("web", { "web2", "web3" })
end)

test("a server that returns errors is not only busy, even if all have just stalled", function(t)
  start(t)
  become(t, "slow", ALL, "2s")
  t:server("web3"):answers { status = 500 }
  become(t, "healthy", { "web1", "web2" }, "8s")
  t:expect("web", { "web1", "web2" })
end)

test("one busy server among healthy ones pages nobody", function(t)
  start(t)
  become(t, "slow", ALL, "2s")
  become(t, "healthy", { "web1", "web2" }, "15s")
  t:expect("web", ALL)
  t:expect_no_problem "service-affected"
  t:wait "1m"
  t:expect_called("notify.mail", {}, 0)
end)

test("busy main servers do not replace a healthy backup that has timed out", function(t)
  start(t, 'policy = policy.standard { backups = { "192.168.0.3:80" } }')
  become(t, "slow", ALL)
  become(t, "healthy", { "web3" }, "6s")
  t:expect("web", { "web3" })
end)

test("servers that stay up for a minute have room in spite of single timeouts", function(t)
  local function time_out_now_and_then(rounds)
    for _ = 1, rounds do
      become(t, "slow", { "web1", "web2" }, "2s")
      become(t, "healthy", { "web1", "web2" }, "8s")
    end
  end
  start(t)
  t:server("web3"):hangs()
  time_out_now_and_then(5)
  t:expect("web", ALL)
  time_out_now_and_then(2)
  t:expect("web", { "web1", "web2" })
end)

test("a weight function that fails is a problem while the site fails open", function(t)
  t:allow_raised_errors()
  start(t, 'policy = policy.weighted { every = "5s", function() assert(not store.get "fails") return 1 end }')
  become(t, "broken", ALL)
  t:store("fails", true)
  t:wait "1m"
  t:expect_problem "decision-problem"
  t:store("fails", nil)
  t:wait "2m"
  t:expect_no_problem "decision-problem"
end)

-- A separate health port ------------------------------------------------------------------------

local HEALTH_PORTS = { "192.168.0.1:81", "192.168.0.2:81", "192.168.0.3:81" }
local CLIENT_PORTS = { "192.168.0.1:80", "192.168.0.2:80", "192.168.0.3:80" }

for _, case in ipairs {
  { 'forward = "nat"', before = "healthy", now = "killed", want = { SORRY } },
  { 'forward = "nat"', before = "killed", now = "killed", want = { SORRY } },
  { 'forward = "nat"', before = "healthy", now = "healthy", want = ALL },
  { 'forward = "nat"', before = "healthy", now = "silent", want = ALL }, -- its listen queue is full
  { 'forward = "dr"', before = "healthy", now = "killed", want = { SORRY } },
  { 'forward = "dr"', before = "killed", now = "killed", want = ALL }, -- it listens only on the VIP
  { "observe = { probe = false }", before = "healthy", now = "killed", want = ALL },
} do
  test(("the health port fails with %s, and the clients' port was %s and is %s"):format(case[1], case.before, case.now), function(t)
    become(t, "healthy", HEALTH_PORTS)
    become(t, case.before, CLIENT_PORTS)
    start(t, WITH_SORRY .. ", " .. case[1], "health_port")
    become(t, case.now, CLIENT_PORTS)
    become(t, "broken", HEALTH_PORTS)
    t:expect("web", case.want)
    t:restart()
    t:wait "1m"
    t:expect("web", case.want)
    t:expect_called("notify.mail", {}, 1)

    become(t, "healthy", CLIENT_PORTS, "3s")
    t:expect("web", ALL)
  end)
end
