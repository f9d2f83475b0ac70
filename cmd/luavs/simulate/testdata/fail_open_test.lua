local ALL = { "web1", "web2", "web3" }
local SORRY = "192.168.0.9:80"
local SLOW, BROKEN, HEALTHY = { after = "1500ms" }, { status = 503 }, { status = 200 }
local BLUE_GREEN = 'policy = policy.blue_green { active = "blue", '
  .. 'blue = { tags = { slot = "blue" } }, green = { tags = { slot = "green" } } }'

local function answer(t, response, names)
  for _, name in ipairs(names or ALL) do t:server(name):answers(response) end
  t:wait "20s"
end

local function start(t, fields, kind_of_check)
  t:env("CHECK", kind_of_check or "http")
  t:load "fail_open.lua"
  if fields then t:edit("fail_open = true", "fail_open = true, " .. fields) end
  t:wait "10s"
end

local function declare(t, code) t:edit("notify.mail", code .. "\nnotify.mail") end

for _, case in ipairs {
  { "policy = nil", ALL },
  { 'sorry_redirect = "https://example.org/"', ALL },
  { 'hold_down = "10s"', ALL },
  { "policy = function(vs) return vs:up() end", ALL },
  { 'policy = policy.standard { quorum = 2, hysteresis = 1, sorry_server = "' .. SORRY .. '" }', ALL },
  { 'policy = policy.standard { backups = { "192.168.0.3:80" } }', { "web1", "web2" } },
  { 'policy = policy.keepalived { sorry_server = "' .. SORRY .. '" }', ALL },
  { "policy = policy.haproxy {}", ALL },
  { "policy = policy.ldirectord {}", ALL },
  { 'policy = policy.canary { share = "20%" }', { web1 = 2, web2 = 2, web3 = 1 } },
  { BLUE_GREEN, { "web1", "web2" } },
} do
  test("a slow site stays in service with " .. case[1], function(t)
    start(t, case[1])
    t:never_empty "web"
    answer(t, SLOW)
    t:expect("web", case[2])
    assert(t:server("web1").state == "down")
    t:expect_problem("service-affected", "failing open")

    t:reload()
    t:restart()
    t:edit("return check.http { timeout = 1 }", 'return check.http { timeout = "1200ms" }')
    t:restart "1m"
    t:wait "1m"
    t:expect("web", case[2])
    t:expect_called("notify.mail", {}, 1)

    answer(t, HEALTHY)
    t:wait "1m"
    t:expect_no_problem()
    t:expect_called("notify.mail", { subject = "Resolved" }, 1)
    assert(not t:has_served("web", SORRY))
  end)
end

for _, case in ipairs {
  { "http", "hangs", ALL }, { "http", "answers", ALL }, { "http", "refuses", {} }, { "http", "dies", {} },
  { "https", "hangs", ALL }, { "https", "dies", {} },
  { "status", "hangs", ALL }, { "status", "answers", ALL }, { "status", "refuses", {} }, { "status", "dies", {} },
  { "verdict", "hangs", ALL }, { "verdict", "answers", {} },
  { "memcached", "hangs", ALL }, { "memcached", "dies", {} },
  { "exec", "hangs", {} }, { "dns", "hangs", {} },
} do
  local kind, fault, want = unpack(case)
  test(("with the check %s, %d servers stay if each %s"):format(kind, #want, fault), function(t)
    for n = 1, 3 do t:server("192.168.0." .. n .. ":80"):answers { text = kind == "memcached" and "VERSION 1\n" or "" } end
    start(t, nil, kind)
    t:expect("web", ALL)
    for _, name in ipairs(ALL) do
      local server = t:server(name)
      if fault == "answers" then server:answers(BROKEN) else server[fault](server) end
    end
    t:wait "2m"
    t:expect("web", want)
    assert(t:server("web1").state == "down")
  end)
end

test("healthy backups come first, then servers that respond, then the sorry server", function(t)
  start(t, 'policy = policy.standard { backups = { "192.168.0.3:80" }, sorry_server = "' .. SORRY .. '" }')
  answer(t, BROKEN, { "web1", "web2" })
  t:expect("web", { "web3" })
  t:server("web3"):dies()
  t:expect("web", { "web1", "web2" }, { within = "10s" })
  t:server("web1"):refuses()
  t:expect("web", { "web2" }, { within = "3s" })
  t:server("web2"):dies()
  t:wait "4s"
  t:expect("web", { "web2" }) -- its listen queue may only be full
  t:expect("web", { SORRY }, { within = "3s" })
end)

test("an agent's verdict and a drain stand", function(t)
  start(t, nil, "agent")
  answer(t, BROKEN)
  answer(t, { text = "down\n" }, { "192.168.0.1:81" })
  t:server("web2"):drain()
  t:wait "10s"
  t:expect("web", { "web3" })
end)

test("a registry's verdict and its tiers stand", function(t)
  t:source("registry", {
    { "192.168.0.4:80", state = "drain", failing = true }, { "192.168.0.5:80", tags = { tier = 1 } },
  })
  start(t, 'servers_from = source.lua { id = "registry", function() return {} end }')
  answer(t, SLOW, { "web1", "web2", "web3", "192.168.0.4:80", "192.168.0.5:80" })
  t:expect("web", ALL)
end)

test("a held-down server serves only while no other is up", function(t)
  start(t, 'hold_down = "5m"')
  for _ = 1, 2 do
    answer(t, BROKEN, { "web1" })
    answer(t, HEALTHY)
  end
  t:expect("web", { "web2", "web3" })
  t:server("web2"):refuses()
  t:server("web3"):refuses()
  t:expect("web", { "web1" }, { within = "10s" })
end)

test("a failed policy function does not end it", function(t)
  t:allow_raised_errors()
  start(t, 'policy = function(vs) assert(#vs:down() == 0) return vs:up() end')
  t:never_empty "web"
  answer(t, SLOW)
  t:expect("web", ALL)
end)

test("a broken group does not take over from a slow one", function(t)
  start(t, BLUE_GREEN)
  answer(t, BROKEN, { "web3" })
  t:edit('active = "blue"', 'active = "green"')
  answer(t, SLOW, { "web1", "web2" })
  t:expect("web", { "web1", "web2" })
end)

local FINISHING = { web1 = 0, "web2", "web3" }

local function fail_with_clients(t, fields)
  start(t, fields)
  t:server("web1"):connections(10, 0)
  t:server("web1"):answers(BROKEN)
  t:expect("web", FINISHING, { within = "10s" })
end

for _, fields in ipairs { "policy = nil", 'drain = "5m"', "persistence = 600" } do
  test("a server has five seconds to finish with " .. fields, function(t)
    fail_with_clients(t, fields)
    t:wait "4s"
    t:expect("web", FINISHING)
    t:wait "1100ms"
    t:expect("web", { "web2", "web3" })
  end)
end

test("a drain does not keep clients on a server that has failed", function(t)
  fail_with_clients(t)
  t:server("web1"):drain()
  t:wait "6s"
  t:expect("web", { "web2", "web3" })
end)

test("a drain that began earlier outlasts a failing check", function(t)
  start(t)
  t:server("web1"):connections(10, 0)
  t:server("web1"):drain()
  answer(t, BROKEN, { "web1" })
  t:expect("web", FINISHING)
end)

local function start_database(t, fields, kind)
  for n, role in ipairs { "primary", "replica", "replica" } do
    t:server("192.168.0." .. n .. ":80"):answers { text = role, status = role == "primary" and 200 or 503 }
  end
  start(t, fields, kind)
end

local function hang(t, names)
  for _, name in ipairs(names) do t:server(name):hangs() end
  t:wait "1m"
end

for _, case in ipairs {
  { "policy = nil", "primary" }, { "policy = policy.primary {}", "primary" }, { "policy = policy.primary {}", "http" },
} do
  local setting = table.concat(case, " and the check ")

  test("a slow primary keeps the writes with " .. setting, function(t)
    start_database(t, unpack(case))
    t:never_empty "web"
    hang(t, ALL)
    t:restart()
    t:wait "1m"
    t:expect("web", { "web1" })
  end)

  test("a former primary gets no writes with " .. setting, function(t)
    start_database(t, unpack(case))
    hang(t, { "web1" })
    answer(t, { text = "primary" }, { "web2" })
    t:expect("web", { "web2" })
    t:server("web2"):refuses()
    t:wait "1m"
    t:expect("web", {})
  end)

  test("a demoted primary gets no writes once it hangs with " .. setting, function(t)
    start_database(t, unpack(case))
    t:server("web1"):answers { text = "replica", status = 503 }
    t:wait "2s"
    hang(t, ALL)
    t:expect("web", {})
  end)
end

test("an exclusive policy function sends no writes to servers that fail the check", function(t)
  start_database(t, "policy = function(vs) return vs:up(), { exclusive = true } end")
  t:server("web1"):dies()
  t:wait "1m"
  t:expect("web", {})
end)

test("slow replicas keep the reads", function(t)
  start_database(t, nil, "replica")
  hang(t, ALL)
  t:expect("web", { "web2", "web3" })
end)

test("a surge pages once, although its servers recover in turns", function(t)
  start(t)
  for _ = 1, 3 do
    answer(t, SLOW)
    for _, name in ipairs(ALL) do
      t:server(name):recovers()
      t:wait "6s"
      for _, other in ipairs(ALL) do
        if other ~= name then t:server(other):answers(SLOW) end
      end
      t:wait "8s"
    end
  end
  t:expect_called("notify.mail", {}, 1)
end)

test("an outage pages again, although the alert about failing open is still open", function(t)
  start(t)
  answer(t, BROKEN)
  t:wait "1m"
  t:restart()
  t:wait "1m"
  for _, name in ipairs(ALL) do t:server(name):refuses() end
  t:wait "20s"
  t:expect_called("notify.mail", { subject = "has no server in rotation" }, 1)
  t:expect_called("notify.mail", {}, 2)
end)

test("one flapping server does not keep the alert open", function(t)
  start(t)
  answer(t, BROKEN)
  t:server("web3"):recovers()
  for _ = 1, 9 do
    t:server("web1"):recovers()
    t:wait "10s"
    t:server("web1"):answers(BROKEN)
    t:wait "10s"
  end
  t:expect_called("notify.mail", { subject = "Resolved" }, 1)
end)

test("timeouts do not lift a verdict, but a pass does", function(t)
  start(t, nil, "verdict")
  answer(t, BROKEN, { "web1", "web2" })
  answer(t, HEALTHY, { "web2" })
  hang(t, ALL)
  t:expect("web", { "web2", "web3" })
end)

test("keep counts the servers that carry the site", function(t)
  start(t, "keep = 2")
  answer(t, BROKEN)
  t:server("web1"):drain()
  local web2 = t:server "web2"
  local _, refusal = pcall(web2.drain, web2)
  assert(tostring(refusal):find "keep is 2", refusal)
end)

test("slow servers neither isolate the director nor make it ineligible, and get their remedy", function(t)
  start(t)
  declare(t, [[
    isolation { services = 1 }
    vrrp "web" { interface = "eth0", id = 1, addresses = "10.0.0.1" }
    on("down", remedy { function(ev) print("repairing " .. ev.server.name) end })]])
  t:wait "2m"
  answer(t, SLOW)
  t:expect_problem("service-affected", "failing open")
  t:expect_no_problem "vip-unfit"
  t:expect_logged "repairing web"
end)

for _, case in ipairs {
  { "hangs", "", 1 }, { "hangs", "isolation { services = 1 }", 1 },
  { "dies", "", 0 }, { "dies", "isolation { services = 1 }", 0 }, { "refuses", "", 0 },
} do
  local fault, code, count = unpack(case)
  test(("with fail_open = false, %d alerts advise a longer timeout if each server %s %s"):format(count, fault, code), function(t)
    start(t)
    t:edit("fail_open = true,", "fail_open = false,")
    declare(t, code)
    for _, name in ipairs(ALL) do t:server(name)[fault](t:server(name)) end
    t:wait "40s"
    t:expect_called("notify.mail", {}, 1)
    t:expect_called("notify.mail", { text = "raise the check's timeout" }, count)
  end)
end

test("the alert about a database that was slow from the start advises a longer timeout", function(t)
  for n = 1, 3 do t:server("192.168.0." .. n .. ":80"):hangs() end
  start(t, nil, "primary")
  t:wait "2m"
  t:expect_called("notify.mail", { text = "raise the check's timeout" }, 1)
end)

test("with the option, an isolation that a slow monitor has begun does not advise it", function(t)
  start(t)
  declare(t, [[isolation { services = 1, hosts = 2 }
    monitor "api" { check = check.http {}, real_server "192.168.1.1:80", real_server "192.168.1.2:80" }]])
  t:wait "20s"
  for _, name in ipairs { "web1", "web2", "web3", "192.168.1.1:80", "192.168.1.2:80" } do t:server(name):hangs() end
  t:wait "40s"
  t:expect_called("notify.mail", { text = "raise the check's timeout" }, 1)
end)
