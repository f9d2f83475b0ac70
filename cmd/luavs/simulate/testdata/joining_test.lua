-- While enough old servers are up, no request fails because others are in their first minute.

local GUARDS = {
  'policy.standard { panic = "70%" }',
  'policy.standard { max_ejection = "30%" }',
  "policy.standard { minimum_up = 3 }",
  'policy.standard { panic = "70%", max_ejection = "30%", minimum_up = 3 }',
  'policy.weighted { function() return 1 end, over = policy.standard { max_ejection = "30%" } }',
}

local INTERRUPTIONS = {
  nothing = function() end,
  ["a reload"] = function(t) t:reload() end,
  ["a restart"] = function(t) t:restart() end,
}

local function names(first, last)
  local all = {}
  for i = first, last do all[#all + 1] = "web" .. i end
  return all
end

local OLD, NEW, ALL = names(1, 4), names(5, 8), names(1, 8)

local function list(t, count)
  local servers = {}
  for i = 1, count do servers[i] = { "192.168.0." .. i .. ":80", name = "web" .. i } end
  t:source("registry", servers)
end

local function command(t, servers, method)
  for _, name in ipairs(servers) do
    local server = t:server(name)
    server[method](server)
  end
end

-- The status with which each server responds to its check, unless that is 200.
local statuses

local READY, BOOTING, NO_HEALTH_PAGE = 200, 503, 404

local function respond(servers, status)
  for _, name in ipairs(servers) do statuses[name] = status end
end

local function start(t, policy, count)
  statuses = {}
  t:answer("http.get", {}, function(call) return { status = statuses[call.url:match "web%d"] or READY } end)
  list(t, count)
  t:load "joining.lua"
  t:edit("policy = nil", "policy = " .. policy)
  t:wait "10s"
  t:expect("web", names(1, count))
end

local function expect_throughout(t, seconds, servers)
  for _ = 1, seconds do
    t:expect("web", servers)
    t:wait "1s"
  end
end

-- Each arrival leaves the old servers up, and the new ones booting.
local ARRIVALS = {
  ["servers join"] = function(t, policy)
    start(t, policy, #OLD)
    respond(NEW, BOOTING)
    list(t, #ALL)
    t:wait "1s"
  end,
  ["servers return from maintenance"] = function(t, policy)
    start(t, policy, #ALL)
    command(t, NEW, "maintenance")
    respond(NEW, BOOTING)
    t:wait "10s"
    command(t, NEW, "resume")
  end,
}

for arrival, arrive in pairs(ARRIVALS) do
  for _, policy in ipairs(GUARDS) do
    for interruption, interrupt in pairs(INTERRUPTIONS) do
      test(("%s under %s, with %s in between"):format(arrival, policy, interruption), function(t)
        arrive(t, policy)
        expect_throughout(t, 20, OLD)
        interrupt(t)
        expect_throughout(t, 35, OLD)
        respond(NEW, READY)
        t:expect("web", ALL, { within = "10s" })
      end)
    end
  end

  for interruption, interrupt in pairs(INTERRUPTIONS) do
    test(("%s and never pass, with %s in between: they count after a minute"):format(arrival, interruption), function(t)
      arrive(t, GUARDS[1])
      t:wait "30s"
      interrupt(t)
      t:expect("web", ALL, { within = "36s" })
    end)
  end

  test(arrival .. ", and count while too few old servers are up", function(t)
    arrive(t, GUARDS[1])
    respond(names(1, 2), BOOTING)
    t:expect("web", ALL, { within = "10s" })
    respond(names(1, 2), READY)
    t:expect("web", OLD, { within = "10s" })
  end)

  test(arrival .. ", and count while the old servers do not reach minimum_up", function(t)
    arrive(t, 'policy.standard { minimum_up = 8, max_ejection = "50%" }')
    t:expect("web", ALL, { within = "2s" })
  end)

  test(arrival .. " and pass, so their next failure counts at once", function(t)
    arrive(t, GUARDS[1])
    respond(NEW, READY)
    t:wait "10s"
    respond(NEW, BOOTING)
    t:wait "10s"
    t:expect("web", ALL)
  end)
end

test("a guard does not keep servers that join as up, and then fail", function(t)
  t:env("INITIAL", "up")
  ARRIVALS["servers join"](t, GUARDS[2])
  t:expect("web", OLD, { within = "10s" })
end)

test("a new pool that lacks the health page gets the clients at once", function(t)
  start(t, GUARDS[1], #OLD)
  command(t, OLD, "maintenance")
  respond(OLD, NO_HEALTH_PAGE)
  t:wait "10s"
  command(t, OLD, "resume")
  t:wait "1s"
  expect_throughout(t, 70, OLD)
end)

test("the first server of a new pool that comes up does not get all clients", function(t)
  t:env("INITIAL", "down")
  start(t, GUARDS[1], 0)
  list(t, #OLD)
  t:expect("web", OLD, { within = "2s" })
  local function is_any_up()
    for _, name in ipairs(OLD) do
      if t:server(name).state == "up" then return true end
    end
  end
  repeat t:wait "100ms" until is_any_up()
  t:expect("web", OLD)
end)

-- Rolls -----------------------------------------------------------------------------------------

-- With this guard, one of four servers that is down puts all of them in rotation.
local STRICT = 'policy.standard { panic = "80%" }'

-- Starts a roll in which each restarted server boots until the test makes it ready.
local function start_roll(t)
  start(t, STRICT, #OLD)
  local restarted = {}
  t:answer("exec.run", {}, function()
    restarted[#restarted + 1] = OLD[#restarted + 1]
    respond({ restarted[#restarted] }, BOOTING)
    return { code = 0 }
  end)
  t:run("deploy", { wait = false })
  return restarted
end

test("a server gets no clients for as long as a roll waits for it", function(t)
  local restarted = start_roll(t)
  for i, name in ipairs(OLD) do
    while #restarted < i do t:wait "1s" end
    local others = names(1, #OLD)
    table.remove(others, i)
    expect_throughout(t, 90, others)
    respond({ name }, READY)
  end
  t:expect("web", OLD, { within = "10s" })
end)

test("a roll stops at a server that never passes, which then counts", function(t)
  t:allow_raised_errors()
  local restarted = start_roll(t)
  t:wait "4m"
  t:expect("web", OLD)
  t:expect_problem "job-failed"
  assert(#restarted == 1, "the roll went on")
end)
