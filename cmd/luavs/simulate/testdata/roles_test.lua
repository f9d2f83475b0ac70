local ONE_CHECK, MANY_CHECKS = "10500ms", "2m"

-- Sets what pg1, pg2 and pg3 answer.
local function answer(t, ...)
  for n, text in ipairs { ... } do t:server("192.168.0." .. n .. ":5432"):answers { text = text } end
end

local function start(t, old, new)
  answer(t, "primary", "replica", "replica")
  t:answer("http.post", {})
  t:load "roles.lua"
  if old then t:edit(old, new) end
  t:wait(MANY_CHECKS)
  t:expect("writes", { "pg1" })
end

for name, policy in pairs { ["policy.primary"] = "policy.primary {}", ["no policy"] = "nil" } do
  test("a switchover takes one check with " .. name, function(t)
    start(t, "policy.primary {}", policy)
    t:never_empty "writes"
    answer(t, "replica", "primary")
    t:expect("writes", { "pg2" }, { within = ONE_CHECK })

    t:wait(MANY_CHECKS)
    answer(t, "primary")
    t:server("pg2"):refuses()
    t:expect("writes", { "pg1" }, { within = ONE_CHECK })
    t:wait "1s"
    t:expect_no_problem("server-down", "refused")
    t:wait(MANY_CHECKS)
    t:expect_problem("server-down", "refused")
  end)

  test("a full primary keeps its clients until a standby is promoted, with " .. name, function(t)
    start(t, "policy.primary {}", policy)
    t:server("pg1"):connections(5, 0)
    t:never_empty "writes"
    answer(t, "busy")
    t:wait(MANY_CHECKS)
    t:restart()
    t:wait(MANY_CHECKS)
    t:expect("writes", { "pg1" })
    t:expect_problem "server-full"
    t:expect_no_problem "server-down"

    answer(t, "busy", "primary")
    t:wait(MANY_CHECKS)
    t:expect("writes", { "pg2" })
    t:expect_called("http.post", {}, 0)
  end)
end

for _, field in ipairs { "rise = 3", "fall = 3", 'rules = "haproxy"' } do
  test("a switchover respects " .. field, function(t)
    start(t, '"primary",', '"primary", ' .. field .. ",")
    answer(t, "replica", "primary")
    t:wait "10s"
    t:expect("writes", { "pg1" })
    t:expect("writes", { "pg2" }, { within = "30s" })
  end)
end

test("in a split brain, one failure does not move the clients, but a demotion does", function(t)
  start(t)
  answer(t, "primary", "primary")
  t:wait(MANY_CHECKS)
  t:expect_problem "split-brain"
  t:server("pg1"):refuses()
  t:wait(ONE_CHECK)
  t:expect("writes", { "pg1" })

  answer(t, "replica")
  t:expect("writes", { "pg2" }, { within = ONE_CHECK })
end)

test("a stale primary does not take over from a full one", function(t)
  start(t)
  answer(t, "primary", "primary")
  t:server("pg1"):refuses()
  t:wait(MANY_CHECKS)
  answer(t, "primary", "busy")
  t:wait(MANY_CHECKS)
  t:expect("writes", { "pg2" })
end)

test("a full server gets no writes unless it is known as the primary", function(t)
  start(t)
  t:server("pg1"):refuses()
  t:wait(MANY_CHECKS)
  answer(t, "busy", "busy")
  t:wait(MANY_CHECKS)
  t:expect("writes", {})
  t:expect_problem("server-degraded", "too many connections")
end)

test("a full primary survives one timeout, but not its death", function(t)
  start(t)
  for _ = 1, 3 do
    answer(t, "busy")
    t:wait "20s"
    t:server("pg1"):hangs()
    t:wait "12s"
    t:expect("writes", { "pg1" })
  end
  t:wait "30s"
  t:expect_logged "quorum lost"
  t:server("pg1"):refuses()
  t:expect("writes", {}, { within = "30s" })
end)

for name, check in pairs {
  ["of replicas"] = 'check.postgresql { role = "replica", every = "10s" }',
  ["that knows the primary"] = 'check.any { check.postgresql { role = "primary" }, check.postgresql { role = "replica" } }',
} do
  test("a full replica keeps its connections in a read VIP " .. name, function(t)
    start(t, 'check.postgresql { role = "replica", every = "10s" }', check)
    t:server("pg2"):connections(5, 0)
    answer(t, "primary", "busy")
    t:wait(MANY_CHECKS)
    t:restart()
    t:wait(MANY_CHECKS)
    t:expect("reads", { "pg3", name ~= "of replicas" and "pg1" or nil, pg2 = 0 })
  end)
end

test("a full primary is remembered after a restart with an empty table", function(t)
  start(t)
  answer(t, "busy")
  t:wait(MANY_CHECKS)
  t:ipvsadm "-D -t 10.0.0.1:5432"
  t:restart()
  t:wait(MANY_CHECKS)
  t:expect("writes", { "pg1" })
end)

-- Stops pg1 and promotes pg2.
local function switch_over(t)
  answer(t, "primary", "primary")
  t:server("pg1"):refuses()
  t:expect("writes", { "pg2" }, { within = ONE_CHECK })
end

test("a replaced primary gets the grace of the remedy in both VIPs, also across a restart", function(t)
  start(t)
  switch_over(t)
  t:wait "35s"
  t:restart()
  t:wait "20s"
  t:expect_called("http.post", {}, 0)
  t:wait "15s"
  t:expect_called("http.post", {}, 1)
end)

-- The old primary pg1 has rejoined once it is seen as a replica.
for _, name in ipairs { "pg1", "pg2", "pg3" } do
  test("a switchover does not delay the repair of " .. name, function(t)
    start(t)
    answer(t, "replica", "primary")
    t:wait(ONE_CHECK)
    t:server(name):refuses()
    t:wait "40s"
    t:expect_called("http.post", {}, 1)
  end)
end

test("a split brain is reported only if it lasts", function(t)
  start(t, 'on("down", remedy {', [[
    on("problem", function(ev) if ev.name == "split-brain" then http.post "http://192.168.0.9/page" end end)
    on("down", remedy {]])
  t:edit('"primary", every = "10s"', '"primary", every = "1s"')
  t:wait(MANY_CHECKS)
  answer(t, "primary", "primary")
  t:wait "13s"
  answer(t, "primary", "replica")
  t:wait(MANY_CHECKS)
  t:expect_called("http.post", {}, 0)

  answer(t, "primary", "primary")
  t:wait "18s"
  t:expect_called("http.post", {}, 1)
end)

local function start_with_chat(t, fields)
  t:answer("http.post", {}, { status = 200 })
  start(t, 'on("down"', 'notify.webhook { url = "http://192.168.0.9/chat", ' .. fields .. ' }\non("down"')
end

for _, fields in ipairs { "", "batch = 1" } do
  test("the message about a failed primary names the new one " .. fields, function(t)
    start_with_chat(t, fields)
    t:server("192.168.0.1:5432"):refuses()
    t:server("192.168.0.2:5432"):answers { text = "primary" }
    t:wait "5m"
    t:expect_called("http.post", { url = "chat", body = "pg2 is the primary" }, 1)
  end)

  for old_primary, response in pairs { ["stays dead"] = false, ["is a replica again"] = "replica" } do
    test(("the end of an outage names the primary if the old one %s %s"):format(old_primary, fields), function(t)
      start_with_chat(t, fields)
      t:server("192.168.0.1:5432"):refuses()
      t:wait "5m"
      t:expect_called("http.post", { url = "chat", body = "is the primary" }, 0)
      if response then answer(t, response) end
      t:wait "5m"
      t:server("192.168.0.2:5432"):answers { text = "primary" }
      t:wait "5m"
      t:expect_called("http.post", { url = "chat", body = "writes serves its clients again, with pg2 as the primary" }, 1)
    end)
  end
end

test("planned switchovers send no message", function(t)
  start_with_chat(t, 'services = "writes"')
  local old, new = "192.168.0.1:5432", "192.168.0.2:5432"
  for _ = 1, 10 do
    t:server(old):refuses()
    t:server(new):answers { text = "primary" }
    t:wait(ONE_CHECK)
    t:server(old):answers { text = "replica" }
    t:wait(MANY_CHECKS)
    old, new = new, old
  end
  t:expect_called("http.post", { url = "chat" }, 0)
end)
