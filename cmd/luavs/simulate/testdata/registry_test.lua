local ONE, TWO, THREE = "192.168.0.1:80", "192.168.0.2:80", "192.168.0.3:80"
local STANDARD = "policy = policy.standard {},"

local function failing(addr) return { addr, state = "drain", failing = true } end
local function terminating(addr) return { addr, state = "drain", last_resort = true } end

local function lists(t, ...)
  t:source("consul", { ... })
  t:wait "1s"
end

-- Unlike t:expect, this tells a server that has left the table from one at weight 0.
local function expect_cut_off(t, addr) t:expect_logged("- tcp 10.0.0.1:80 -> " .. addr) end

-- Starts with healthy servers, and with other fields in place of the policy function.
local function start(t, fields, ...)
  t:answer("http.post", {})
  t:source("consul", { ... })
  t:load "registry.lua"
  if fields ~= STANDARD then t:edit(STANDARD, fields) end
  t:wait "15s"
end

test("a failure that only the registry sees is an outage", function(t)
  start(t, STANDARD, ONE, TWO)
  lists(t, failing(ONE), TWO)
  t:expect("web", { TWO })
  t:expect_problem("server-down", "lists it as failing")
  t:expect_called("http.post", { url = "192.168.0.1" }, 1)
  t:restart()
  t:edit('service = "web"', 'service = "web", tags = { "new" }')
  t:wait "15s"
  t:expect("web", { TWO })
  t:expect_called("http.post", {}, 1)
  lists(t, ONE, TWO)
  t:expect("web", { ONE, TWO })
  t:expect_no_problem()
end)

for guard, kept in pairs { ['panic = "50%"'] = { ONE, TWO, THREE }, ['max_ejection = "34%"'] = { ONE, TWO }, ["minimum_up = 1"] = { ONE } } do
  test(guard .. " fails open if the registry checks the same page", function(t)
    start(t, "policy = policy.standard { " .. guard .. " },", ONE, TWO, THREE)
    t:never_empty "web"
    lists(t, failing(ONE), failing(TWO), failing(THREE))
    for _, addr in ipairs { ONE, TWO, THREE } do t:server(addr):answers { status = 404 } end
    t:wait "15s"
    t:expect("web", kept)
  end)
end

for _, fields in ipairs { STANDARD, 'drain = "10m",', 'hold_down = "1m",', 'persistence = "5m",' } do
  test("connections last until the own check fails too, with " .. fields, function(t)
    start(t, fields, ONE, TWO)
    t:server(ONE):connections(3)
    lists(t, failing(ONE), TWO)
    t:wait "2m"
    t:restart()
    t:wait "15s"
    t:expect("web", { [ONE] = 0, TWO })
    t:server(ONE):refuses()
    t:wait "10s"
    if not fields:find "persistence" then
      -- A web server may be shutting down gracefully.
      t:expect("web", { [ONE] = 0, TWO })
      t:wait "15s"
    end
    expect_cut_off(t, ONE)
  end)
end

test("a hold-down after a failure in the registry cuts no connection", function(t)
  start(t, 'hold_down = "1m",', ONE, TWO)
  for _ = 1, 2 do -- the first failure has no hold-down
    t:server(ONE):connections(3)
    lists(t, failing(ONE), TWO)
    lists(t, ONE, TWO)
  end
  t:wait "45s"
  t:expect("web", { [ONE] = 0, TWO })
  t:expect("web", { ONE, TWO }, { within = "20s" })
end)

test("a primary that fails in the registry loses its clients", function(t)
  start(t, "policy = policy.primary { roles = false },", ONE, TWO)
  t:server(ONE):connections(3)
  lists(t, failing(ONE), TWO)
  t:expect("web", { TWO })
  expect_cut_off(t, ONE)
end)

test("a starting server is no outage, and panic does not use it", function(t)
  start(t, 'policy = policy.standard { panic = "50%" },', ONE)
  lists(t, ONE, failing(TWO), failing(THREE))
  t:server(TWO):refuses()
  t:server(THREE):refuses()
  t:wait "2m"
  t:restart()
  t:wait "2m"
  t:expect("web", { ONE })
  t:expect_no_problem()

  t:server(TWO):recovers()
  lists(t, ONE, TWO, failing(THREE))
  t:expect("web", { ONE, TWO }, { within = "5s" })
  t:expect_called("http.post", {}, 0)

  t:wait "70s"
  t:expect_problem("server-down", "192.168.0.3")
  t:expect_called("http.post", {}, 1)
end)

test("a server without checks fails too if it never starts", function(t)
  start(t, STANDARD, ONE)
  t:edit("check = check.http {},", "")
  lists(t, ONE, failing(TWO))
  t:wait "4m"
  t:expect_no_problem()
  t:wait "2m"
  t:expect_problem("server-down", "lists it as failing")
end)

for _, fields in ipairs { STANDARD, "", 'policy = policy.standard { sorry_server = "192.168.0.9:80" },' } do
  for name, is_listed_early in pairs { ["a slow pod"] = true, ["a pod that is ready at once"] = false } do
    test("the update to " .. name .. " leaves no gap, with " .. fields, function(t)
      start(t, fields, ONE)
      t:never_empty "web"
      if is_listed_early then
        lists(t, ONE, failing(TWO))
        t:server(TWO):refuses()
        t:wait "20s"
        t:server(TWO):recovers()
      end
      lists(t, terminating(ONE), TWO)
      t:expect("web", { TWO }, { within = "5s" })
      t:expect_called("http.post", {}, 0)
    end)
  end
end

test("an idle server is no reason to drain a terminating pod before its successor is up", function(t)
  local idle = { THREE, tags = { slot = "green" } }
  local blue = { slot = "blue" }
  start(t, 'policy = policy.blue_green { blue = { tags = { slot = "blue" } }, green = { tags = { slot = "green" } }, active = "blue" },',
    { ONE, tags = blue }, idle)
  t:never_empty "web"
  lists(t, { ONE, tags = blue, state = "drain", last_resort = true }, { TWO, tags = blue }, idle)
  t:expect("web", { TWO }, { within = "5s" })
end)

test("a policy that stays with its server leaves one that terminates", function(t)
  start(t, "policy = policy.primary { roles = false },", ONE)
  lists(t, terminating(ONE), TWO)
  t:expect("web", { TWO }, { within = "5s" })
end)

test("a terminating pod serves only while no other is up", function(t)
  start(t, STANDARD, ONE, TWO)
  lists(t, terminating(ONE), TWO)
  t:expect("web", { TWO })
  t:server(TWO):refuses()
  t:expect("web", { ONE }, { within = "10s" })
  t:server(ONE):refuses()
  t:wait "10s"
  t:expect_no_problem("server-down", "192.168.0.1")
end)
