local PAIR = [[vrrp "web" { interface = "eth0", id = 51, addresses = { "10.0.0.1" } }
share { peers = { "192.168.0.252", "192.168.0.253" }, secret_file = "/etc/luavs/pair.secret" } ]]
local REMEDY = [[on("down", remedy { name = "r", %s function(ev) exec.run { ev.server.name .. ":" .. ev.attempt } end }) ]]

---Returns a function that returns the commands since its last call.
local function start(t, declarations)
  local commands = {}
  t:answer("exec.run", {}, function(call)
    table.insert(commands, call.command)
    return { code = 0 }
  end)
  t:load "farm.lua"
  t:edit("--[[DECLARATIONS]]", declarations)
  t:wait "30s"
  return function()
    local taken = commands
    commands = {}
    table.sort(taken)
    return table.concat(taken, " ")
  end
end

local function equal(got, want) assert(got == want, ("got %q, want %q"):format(got, want)) end

local function sorted(text)
  local words = {}
  for word in text:gmatch "%S+" do table.insert(words, word) end
  table.sort(words)
  return table.concat(words, " ")
end

-- The pause lets all three go down before the first attempt.
local AFTER_A_MINUTE = [[only_if = function() return os.time() >= 1767571260 end, ]]

local function fail_all(t)
  for i = 1, 3 do t:server("web" .. i):refuses() end
end

for name, disturb in pairs {
  reload = function(t) t:reload() end,
  restart = function(t) t:restart() end,
  failover = function(t) t:master():dies() end,
} do
  test("while all servers are down, each gets attempts beyond max, across a " .. name, function(t)
    if name == "failover" then t:pair() end
    local commands = start(t, REMEDY:format(AFTER_A_MINUTE .. "max = 2,") .. (name == "failover" and PAIR or ""))
    fail_all(t)
    t:wait "70s"
    equal(sorted(commands()), "web1:1 web2:1 web3:1")
    disturb(t)
    t:wait "90s"
    equal(sorted(commands()), "web1:2 web2:2 web3:2")
    t:wait "2m"
    equal(sorted(commands()), "web1:2 web2:2 web3:2")
    t:wait "90s"
    equal(commands(), "")
    t:expect_no_problem "remedy-gave-up"
    t:server("web1"):recovers()
    t:wait "50s"
    equal(sorted(commands()), "web2:1 web3:1")
    t:wait "3m"
    equal(sorted(commands()), "web2:2 web3:2")
    t:expect_problem "remedy-gave-up"
  end)
end

test("with retry, the backoff of an outage grows no longer than within", function(t)
  local commands = start(t, REMEDY:format [[retry = true, backoff = "1m", within = "2m",]])
  fail_all(t)
  t:wait "9m"
  commands()
  t:wait "3m"
  assert(commands() ~= "", "want another attempt")
end)

test("a server that the remedy spares does not keep the turn", function(t)
  local commands = start(t, REMEDY:format [[only_if = function(ev) return ev.server.name == "web2" end,]])
  fail_all(t)
  t:wait "3m"
  assert(commands():find "web2:2", "web2 got no second attempt")
end)

test("the ports of one machine are not several servers", function(t)
  local commands = start(t, [[monitor "nas" { check = check.tcp {},
    real_server "192.168.0.9:1" { name = "nas" }, real_server "192.168.0.9:2" }]] .. REMEDY:format 'per = "machine", max = 1,')
  t:server("192.168.0.9"):refuses()
  t:wait "3m"
  assert(commands():find "^[^ ]+$", "want one attempt")
  t:expect_problem "remedy-gave-up"
end)

for name, expected in pairs { ["192.168.0.7"] = "datagram stream", ["192.168.0.8"] = "stream" } do
  test("a remedy for a problem runs for the second protocol only if that still fails: " .. expected, function(t)
    local commands = start(t, [[
      virtual_server "10.0.0.1:514" { name = "stream", check = check.tcp {}, real_server "192.168.0.7:514" }
      virtual_server "10.0.0.1:514" { name = "datagram", protocol = "udp", check = check.tcp {}, real_server "192.168.0.8:514" }
      local spare = remedy { function(ev) sleep "20s" exec.run { ev.service.name } end }
      on("problem", function(ev) if ev.name == "service-affected" then spare(ev) end end)]])
    t:server("192.168.0.7"):refuses()
    t:wait "5s"
    t:server("192.168.0.8"):refuses()
    t:wait "40s"
    t:server(name):recovers()
    t:wait "2m"
    equal(commands(), expected)
  end)
end

local FAILING_TASK = [[every("1h", { name = "job" }, function()
  local task = spawn(error, "no answer")
  sleep "20s"
  %s
end)]]

test("an error that a job collects later is not reported", function(t)
  start(t, FAILING_TASK:format "assert(not wait(task))")
  t:run "job"
  t:wait "20s"
  t:expect_no_problem()
end)

test("an error that a job never collects is reported", function(t)
  t:allow_raised_errors()
  start(t, FAILING_TASK:format "print(task)")
  t:run "job"
  t:wait "20s"
  t:expect_problem("function-failed", "no answer")
end)
