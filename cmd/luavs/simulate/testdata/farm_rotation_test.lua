local PAIR = [[vrrp "web" { interface = "eth0", id = 51, addresses = { "10.0.0.1" } }
share { peers = { "192.168.0.252", "192.168.0.253" }, secret_file = "/etc/luavs/pair.secret" } ]]
local WINDOW = [[window { cron = "2 0 * * *", duration = "5m", %s } ]]

local function start(t, fields, declarations)
  t:load "farm.lua"
  t:edit("--[[FIELDS]]", fields)
  t:edit("--[[DECLARATIONS]]", declarations or "")
  t:wait "30s"
end

for _, disturbance in ipairs { "reload", "restart" } do
  test("a window waits while keep forbids its maintenance, across a " .. disturbance, function(t)
    start(t, "keep = 2", WINDOW:format 'maintenance = { "web2" }')
    t:server("web1"):refuses()
    t:wait "2m"
    t[disturbance](t)
    t:wait "30s"
    t:expect("web", { "web2", "web3" })
    t:expect_problem("window-refused", "keep is 2")
    t:server("web1"):recovers()
    t:expect("web", { "web1", "web3" }, { within = "30s" })
    t:wait "10s"
    t:expect_no_problem "window-refused"
  end)

  test("a maintenance that has begun outlasts another failure and a " .. disturbance, function(t)
    start(t, "keep = 2", WINDOW:format 'maintenance = { "web2" }')
    t:wait "2m"
    t:server("web1"):refuses()
    t:wait "30s"
    t[disturbance](t)
    t:wait "30s"
    t:expect("web", { "web3" })
  end)
end

test("a window takes as many servers as keep allows, on both directors", function(t)
  local lb1, lb2 = t:pair()
  start(t, "keep = 2", WINDOW:format 'maintenance = { "web1", "web2" }' .. PAIR)
  t:wait "2m"
  lb1:expect("web", { "web2", "web3" })
  lb2:expect("web", { "web2", "web3" })
  t:wait "5m"
  t:expect_no_problem "window-refused"
end)

test("a window closes a site despite keep", function(t)
  start(t, "keep = 2", WINDOW:format "close = true")
  t:wait "2m"
  t:expect("web", {})
end)

for call, expected in pairs {
  ["rs:drain()"] = { "web1", "web2", "web3" },
  ["rs:drain { wait = true }"] = { "web1", "web2", "web3" },
  ["rs:drain { keep = 0 }"] = { "web2", "web3" },
  ["rs:maintenance()"] = { "web2", "web3" },
} do
  test("a declared keep and " .. call, function(t)
    start(t, "keep = 3", ([[every("1h", { name = "job" }, function()
      local rs = web:find "web1"
      pcall(function() local _ = %s end)
    end)]]):format(call))
    t:run "job"
    t:wait "1s"
    t:expect("web", expected)
  end)
end

test("a roll with its own keep is not held to the declared one", function(t)
  start(t, "keep = 3", [[every("1h", { name = "job" }, roll { service = web, keep = 1, function() exec.run { "update" } end })]])
  t:answer("exec.run", {}, { code = 0 })
  t:run "job"
  t:expect_called("exec.run", {}, 3)
end)

test("an agent's drain outweighs a computed weight, but its 0% does not", function(t)
  start(t, "policy = policy.weighted(function() return 50 end)")
  t:edit("--[[CHECKS]]", "check.agent { port = 9707 }")
  t:server("web1"):answers { text = "0%" }
  t:wait "1m"
  t:expect("web", { web1 = 50, web2 = 50, web3 = 50 })
  t:server("web1"):answers { text = "drain" }
  t:expect("web", { "web2", "web3" }, { within = "10s" })
  t:server("web1"):answers { text = "ready" }
  t:expect("web", { "web1", "web2", "web3" }, { within = "40s" })
end)

test("a start during a window gives its server no clients if keep allows that", function(t)
  t:clock "2026-01-05 00:03"
  start(t, "keep = 2", WINDOW:format 'maintenance = { "web2" }')
  t:reboot()
  t:expect("web", { "web1", "web3" }, { within = "3s" })
end)
