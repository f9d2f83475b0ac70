local ALL, NONE = { "web1", "web2", "web3" }, {}
local SORRY = "192.168.0.9:80"
local LATE, ERROR, HEALTHY = { after = "4s" }, { status = 503 }, { status = 200 }
local REDIRECT = { status = 302 }
local WITH_SORRY = 'policy = policy.standard { sorry_server = "' .. SORRY .. '" }'
local RESTART = 'on("down", remedy { function(ev) must(exec.run { "restart", ev.server.name }) end })'
local RECORD_WEB1 = [[every("1s", function()
  local serves = false
  for _, member in ipairs(web.members) do serves = serves or member.addr == "192.168.0.1:80" and member.weight > 0 end
  store.set("serves", serves)
end)]]

---Starts the site with further fields, or with other fields in place of its check.
local function start(t, fields)
  t:load "fail_open_default.lua"
  for _, name in ipairs(ALL) do t:server(name):answers(HEALTHY) end
  if fields and fields:match "check =" then
    t:edit("check = check.http {}", fields)
  elseif fields then
    t:edit('name = "web"', 'name = "web", ' .. fields)
  end
  t:wait "10s"
end

local function declare(t, code) t:edit("notify.mail", code .. "\nnotify.mail") end

local function each(t, verb, names)
  for _, name in ipairs(names or ALL) do t:server(name)[verb](t:server(name)) end
end

local function answer(t, response, names)
  for _, name in ipairs(names or ALL) do t:server(name):answers(response) end
  t:wait "15s"
end

for _, case in ipairs {
  { "policy = nil", LATE, ALL },
  { "policy = nil", ERROR, ALL },
  { "policy = nil", { status = 404 }, NONE },
  { "check = check.https {}", { status = 500 }, ALL },
  { 'check = check.http { body = "ready" }', { body = "maintenance" }, NONE },
  { "check = check.http { function(response) return response.body == '', 'no', 'status' end }", { body = "x" }, NONE },
  { "check = check.http { port = 81 }", LATE, NONE },
  { "check = check.http { port = 81 }", ERROR, NONE },
  { 'check = check.http { rules = "haproxy" }', LATE, NONE },
  { 'check = check.http { rules = "haproxy" }', ERROR, NONE },
  { "check = check.combine { check.http {}, function(r) return r[1].state == 'up', 'no', 'status' end }", ERROR, NONE },
  { 'check = check.tcp { expect = "ok" }', LATE, NONE },
  { "fail_open = false", LATE, NONE },
  { "fail_open = false", ERROR, NONE },
  { "policy = function(vs) return vs:up() end", LATE, ALL },
  { "policy = function(vs) return vs:up() end", ERROR, NONE },
  { "policy = { keeps_late = false, decide = function(vs) return vs:up() end }", LATE, ALL },
  { "policy = function(vs) return vs.failing_open and {} or vs:up() end", LATE, NONE },
  { "policy = nil", REDIRECT, ALL },
  { 'check = check.http { path = "/healthz" }', REDIRECT, NONE },
  { WITH_SORRY, REDIRECT, { SORRY } },
  { WITH_SORRY, LATE, { SORRY } },
  { WITH_SORRY, ERROR, { SORRY } },
  { 'sorry_redirect = "https://example.org/"', LATE, { "sorry page" } },
} do
  local fields, response, want = unpack(case)
  test(("%d servers get clients with %s if all respond with %s"):format(#want, fields, json.encode(response)), function(t)
    start(t, fields)
    answer(t, response)
    t:expect("web", want)
    t:expect_problem "service-affected"

    t:reload()
    t:restart()
    t:wait "3m"
    t:expect("web", want)

    answer(t, HEALTHY)
    t:expect("web", ALL)
  end)
end

for _, kind in ipairs { "http {}", 'tcp { expect = "ok" }', "postgresql {}", 'exec { "/bin/true" }' } do
  test("servers that need two seconds pass check." .. kind, function(t)
    start(t, "check = check." .. kind)
    answer(t, { after = "2s" })
    assert(t:server("web1").state == "up")
  end)
end

for _, fault in ipairs { "refuses", "dies", "hangs" } do
  test("one server that " .. fault .. " leaves within ten seconds", function(t)
    start(t)
    each(t, fault, { "web1" })
    t:wait "10s"
    assert(t:server("web1").state == "down")
    t:expect("web", { "web2", "web3" })
  end)
end

for field, fail in pairs {
  max_latency = function(server) server:answers { after = "200ms" } end,
  connect_timeout = function(server) server:dies() end,
} do
  test("two runs that exceed " .. field .. " skip none, and so take no server down", function(t)
    start(t, "check = check.http { " .. field .. ' = "100ms" }')
    fail(t:server "web1")
    t:wait "4s"
    assert(t:server("web1").state == "up")
    t:wait "3s"
    assert(t:server("web1").state == "down")
  end)
end

for _, fields in ipairs {
  "policy = nil",
  'sorry_redirect = "https://example.org/"',
  WITH_SORRY,
  "policy = policy.weighted(function() return 1 end)",
  'policy = policy.canary { share = "20%" }',
  'policy = policy.blue_green { active = "blue", blue = { tags = { slot = "blue" } }, green = { tags = { slot = "green" } } }',
  "policy = policy.keepalived {}",
  "policy = policy.ldirectord {}",
  "policy = function(vs) return vs:up() end",
  'policy = require("policy.parts").over(policy.standard {}, function(list) return list end)',
  'policy = policy.canary { share = "20%", over = function(vs) return vs:up() end }',
} do
  test("a late server stays beside busy ones with " .. fields, function(t)
    start(t, fields)
    declare(t, RECORD_WEB1)
    -- The others time out once, which shows that they have no room.
    each(t, "hangs", { "web2", "web3" })
    t:wait "2100ms"
    each(t, "recovers", { "web2", "web3" })
    answer(t, LATE, { "web1" })
    assert(t:server("web1").state == "down" and t:server("web2").state == "up")
    assert(t:stored "serves" == true)

    t:wait "30s"
    assert(t:stored "serves" == false, "the late server stays although the others have room")
  end)
end

-- MySQL would block the clients that give up during their login.
for kind, late in pairs { postgresql = { "web1" }, redis = { "web1" }, mysql = NONE } do
  for fields, want in pairs { [""] = late, ["port = 81"] = NONE } do
    test(("%d late servers stay with check.%s { %s }"):format(#want, kind, fields), function(t)
      start(t, ("check = check.%s { %s }"):format(kind, fields))
      each(t, "recovers")
      t:wait "15s"
      t:expect("web", ALL)
      each(t, "refuses", { "web2", "web3" })
      answer(t, LATE, { "web1" })
      t:expect("web", want)
    end)
  end
end

for _, fields in ipairs {
  'check = check.postgresql {}, policy = policy.standard { backups = { "192.168.0.2:80" } }',
  "check = check.postgresql {}, policy = function(vs) return { vs:up()[1] } end",
  'check = check.postgresql {}, scheduler = "fo"',
  "check = check.http {}, policy = function(vs) return { vs:up()[1] } end",
} do
  test("writes do not return to a frozen server when its successor is late, with " .. fields, function(t)
    start(t, fields)
    each(t, "recovers")
    each(t, "maintenance", { "web3" })
    t:wait "15s"
    each(t, "hangs", { "web1" })
    t:expect("web", { "web2" }, { within = "10s" })
    answer(t, LATE, { "web2" })
    assert(t:server("web2").state == "down")
    t:expect("web", { "web2" }, { within = "1s" })
  end)
end

test("a late primary keeps its clients until another server claims the role", function(t)
  start(t, 'check = check.postgresql { role = "primary" }, policy = policy.primary {}')
  answer(t, { text = "replica" }, { "web2", "web3" })
  answer(t, { text = "primary", after = "1500ms" }, { "web1" })
  assert(t:server("web1").state == "down")
  t:expect("web", { "web1" })
  answer(t, { text = "primary" }, { "web2" })
  t:expect("web", { "web2" })
end)

local BACKUP = 'drain = "5m", policy = policy.standard { quorum = 2, backups = { "192.168.0.3:80" } }'

for lag, want in pairs { ["2s"] = { "web3" }, ["10s"] = { "web3", web2 = 0 } } do
  test("only a server that is failing when it is deselected loses its drain time, after " .. lag, function(t)
    start(t, BACKUP)
    t:server("web2"):connections(5)
    t:server("web1"):answers { status = 404 }
    t:wait(lag)
    t:server("web2"):answers { status = 404 }
    t:wait "30s"
    t:expect("web", want, { within = "1s" })
  end)
end

test("the connections of a server that freezes alone are cut at once", function(t)
  start(t)
  t:server("web1"):connections(5)
  each(t, "hangs", { "web1" })
  t:expect("web", { "web2", "web3" }, { within = "9s" })
end)

test("servers that are late together may finish their requests for twice the timeout", function(t)
  start(t)
  for _, name in ipairs { "web1", "web2" } do
    t:server(name):connections(5)
    t:server(name):answers(LATE)
  end
  t:expect("web", { "web3", web1 = 0, web2 = 0 }, { within = "10s" })
  t:expect("web", { "web3" }, { within = "7s" })
end)

test("a late server that passes again replaces the sorry server before it is up", function(t)
  start(t, "check = check.http { rise = 10 }, " .. WITH_SORRY)
  t:wait "15s"
  answer(t, LATE)
  t:expect("web", { SORRY })
  answer(t, HEALTHY, { "web1" })
  assert(t:server("web1").state == "down")
  t:expect("web", { "web1" })
end)

test("an error of the only server that is left is believed", function(t)
  start(t)
  each(t, "refuses", { "web2", "web3" })
  answer(t, ERROR, { "web1" })
  t:expect("web", NONE)
end)

test("a server that was out before the others failed stays out", function(t)
  start(t)
  answer(t, ERROR, { "web1" })
  answer(t, ERROR)
  t:expect("web", { "web2", "web3" })
end)

for name, leave in pairs {
  ["were switched off"] = function(t) answer(t, { status = 404 }) end,
  ["were restarted"] = function(t)
    each(t, "refuses")
    t:wait "15s"
  end,
  ["failed in maintenance"] = function(t)
    each(t, "maintenance")
    answer(t, ERROR)
    each(t, "resume")
  end,
  ["failed in a closed site"] = function(t)
    t:close "web"
    answer(t, ERROR)
    t:reopen "web"
  end,
} do
  test("servers that " .. name .. " return only when they pass", function(t)
    start(t, "check = check.http { rise = 10 }")
    leave(t)
    answer(t, ERROR)
    t:expect("web", NONE)
    answer(t, HEALTHY)
    assert(t:server("web1").state == "down")
    t:expect("web", ALL)
  end)
end

test("a server that was out waits for rise while another is up", function(t)
  start(t, "check = check.http { rise = 10 }")
  answer(t, { status = 404 }, { "web1" })
  answer(t, HEALTHY, { "web1" })
  t:expect("web", { "web2", "web3" })
end)

test("jobs, remedies and eligibility go by the checks", function(t)
  t:answer("exec.run", {}, { code = 0 })
  start(t)
  declare(t, RESTART)
  declare(t, 'every("1s", function() store.set("failing_open", web.failing_open) end)')
  declare(t, 'vrrp "web" { interface = "eth0", id = 51, addresses = { "10.0.0.1" }, peers = { "10.0.0.2", "10.0.0.3" } }')
  t:wait "10s"
  answer(t, ERROR)
  t:wait "1m"
  t:expect("web", ALL)
  assert(t:stored "failing_open" == false)
  t:expect_called("exec.run", { command = "restart web" })
  t:expect_problem "vip-unfit"
end)

for _, case in ipairs {
  { "policy = nil", LATE, 1 },
  { "fail_open = true", LATE, 1 },
  { "fail_open = true", ERROR, 0 },
  { "policy = policy.standard { minimum_up = 1 }", LATE, 1 },
  { "policy = policy.standard { minimum_up = 1 }", ERROR, 0 },
} do
  local fields, response, restarts = unpack(case)
  test(("the last server gets %d restarts with %s and %s"):format(restarts, fields, json.encode(response)), function(t)
    t:answer("exec.run", {}, { code = 0 })
    start(t, fields)
    declare(t, RESTART)
    each(t, "maintenance", { "web2", "web3" })
    answer(t, response, { "web1" })
    t:wait "15s"
    t:expect("web", { "web1" })
    t:expect_called("exec.run", { command = "restart web1" }, restarts)
  end)
end

---Makes web1 fail twice, so that it is healthy but held down.
local function hold_down(t)
  for _ = 1, 2 do
    each(t, "refuses", { "web1" })
    t:wait "15s"
    each(t, "recovers", { "web1" })
    t:wait "15s"
  end
  assert(t:server("web1").state == "down")
end

for fields, want in pairs {
  ["policy = nil"] = { "web1" },
  ["check = check.http { port = 81 }"] = { "web1" },
  [WITH_SORRY] = { "web1" },
  ["policy = function(vs) return vs:up() end"] = { "web1" },
  ["policy = policy.primary { roles = false }"] = NONE,
  ["policy = function(vs) return vs.failing_open and {} or vs:up() end"] = NONE,
  ["fail_open = false"] = NONE,
} do
  for _, fault in ipairs { "refuses", "hangs" } do
    test(("%d held servers replace each that %s with %s"):format(#want, fault, fields), function(t)
      start(t, 'hold_down = "3m", ' .. fields)
      hold_down(t)
      each(t, fault, { "web2", "web3" })
      t:wait "20s"
      t:expect("web", want)
    end)
  end
end

test("a held server stays out while another can serve", function(t)
  start(t, 'hold_down = "3m"')
  hold_down(t)
  t:expect("web", { "web2", "web3" })
end)
