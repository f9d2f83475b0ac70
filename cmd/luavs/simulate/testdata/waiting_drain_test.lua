local WORK = { command = "work web1" }

---Loads the policy, and returns its servers. web1 has connections, so that its drain takes time.
local function site(t, work)
  t:allow_raised_errors()
  t:answer("exec.run", {}, work or {})
  t:load "waiting_drain.lua"
  t:wait "10s"
  t:server("web1"):connections(5)
  return t:server "web1", t:server "web2"
end

local function start(t, job)
  t:run(job, { wait = false })
  t:wait "30s"
end

local function expect_refusal(t, text)
  t:wait "30s"
  t:expect_called("exec.run", {}, 0)
  t:expect_problem("job-failed", text)
  t:expect_no_problem "server-left-out"
end

test("the work begins when the connections have ended", function(t)
  local web1 = site(t)
  start(t, "night")
  t:expect_called("exec.run", WORK, 0)
  web1:connections(0)
  t:wait "30s"
  t:expect_called("exec.run", WORK, 1)
  t:expect("web", { "web1", "web2" })
  t:expect_no_problem()
end)

test("maintenance waits too", function(t)
  site(t)
  start(t, "maintenance")
  t:expect_called("exec.run", WORK, 1)
end)

test("the error says why the server was resumed", function(t)
  local web1 = site(t)
  start(t, "night")
  web1:resume "still needed"
  expect_refusal(t, "drain of web1 in tcp 10.0.0.1:80 failed: it has been resumed (still needed)")
end)

test("an operator's drain ends the wait, and stays", function(t)
  local web1 = site(t)
  start(t, "caught")
  web1:drain "bad disk"
  t:wait "5s"
  t:expect_logged "an operator keeps it out with the drain by "
  t:expect_logged "(bad disk); web1 is out for 1 owners"
  assert(web1.state == "draining")
end)

test("a handler of an event about the server may finish an operator's drain", function(t)
  local web1 = site(t)
  t:edit("-- END", [[on("drained", function(ev) if #ev.server.owners == 1 then work_on(ev.server, { owner = "own" }) end end)]])
  web1:connections(0)
  web1:drain()
  t:wait "30s"
  t:expect_called("exec.run", WORK, 1)
end)

test("the server returns when the other one fails", function(t)
  local _, web2 = site(t)
  start(t, "night")
  web2:refuses()
  expect_refusal(t, "only 0 of the other servers are in rotation, but keep is 1: web2 is down")
  t:expect("web", { "web1" })
end)

test("the work does not begin while the other server is failing its checks", function(t)
  local web1, web2 = site(t)
  t:edit('name = "web", check = check.tcp {},', 'name = "web", check = check.tcp { every = "10s", fall = 3 },')
  t:wait "30s"
  start(t, "night")
  web2:refuses()
  t:wait "11s"
  web1:connections(0)
  expect_refusal(t, "web2 is down")
end)

test("a server that only fail_open keeps does not count", function(t)
  local _, web2 = site(t)
  t:edit('name = "web", check = check.tcp {},', 'name = "web", check = check.http {}, fail_open = true,')
  t:wait "30s"
  start(t, "night")
  web2:answers { status = 500 }
  expect_refusal(t, "but keep is 1")
  t:expect("web", { "web1" })
end)

test("a backup replaces the other server in time", function(t)
  local web1, web2 = site(t)
  t:edit('name = "web",', 'name = "web", real_server "192.168.0.3:80", policy = policy.standard { backups = { "192.168.0.3:80" } },')
  t:wait "30s"
  start(t, "night")
  web2:refuses()
  t:wait "1m"
  web1:connections(0)
  t:wait "30s"
  t:expect_called("exec.run", WORK, 1)
end)

test("a server that is down may be repaired although none is left", function(t)
  local web1, web2 = site(t)
  web1:refuses()
  web2:refuses()
  t:wait "1m"
  start(t, "night")
  t:expect_called("exec.run", WORK, 1)
end)

test("a lone server needs keep = 0", function(t)
  site(t)
  start(t, "lone")
  expect_refusal(t, "to allow it, pass keep = 0")
  start(t, "lone at any cost")
  t:expect_called("exec.run", { command = "work lone1" }, 1)
end)

test("a refusal names the server that is missing, instead of advising keep = 0", function(t)
  local _, web2 = site(t)
  web2:refuses()
  t:wait "30s"
  start(t, "night")
  expect_refusal(t, "but keep is 1: web2 is down")
end)

test("a failed wait leaves an earlier drain its duration", function(t)
  local _, web2 = site(t)
  start(t, "rest")
  start(t, "night")
  web2:refuses()
  t:wait "5m"
  t:expect("web", { "web1" })
end)

test("the work is not bound by the duration of an earlier drain", function(t)
  local web1 = site(t, { after = "10m" })
  start(t, "rest")
  start(t, "night")
  web1:connections(0)
  t:wait "8m"
  t:expect_called("exec.run", WORK, 1)
  t:expect("web", { "web2" })
end)

test("a wait just after a start lets the other server have its first result", function(t)
  t:answer("exec.run", {}, {})
  t:server("192.168.0.1:80"):answers { after = "900ms" }
  t:server("192.168.0.2:80"):answers { after = "900ms" }
  t:load "waiting_drain.lua"
  start(t, "night")
  t:expect_called("exec.run", WORK, 1)
end)

test("the end of the duration is named", function(t)
  site(t)
  start(t, "brief")
  t:wait "1m"
  expect_refusal(t, "its duration ran out first")
end)

test("a job's timeout returns the server", function(t)
  site(t)
  start(t, "impatient")
  t:wait "1m"
  expect_refusal(t, "")
  t:expect("web", { "web1", "web2" })
end)

test("a second job needs its own owner while the first is at work", function(t)
  local web1 = site(t, { after = "10m" })
  web1:connections(0)
  start(t, "night")
  start(t, "second")
  t:expect_problem("job-failed", "job night keeps it out")
  t:expect_called("exec.run", WORK, 1)
  start(t, "labelled")
  t:expect_called("exec.run", WORK, 2)
end)

test("failed work leaves the server out, also when the next wait fails", function(t)
  local web1, web2 = site(t, { code = 1 })
  web1:connections(0)
  start(t, "night")
  t:expect_problem "server-left-out"
  web2:refuses()
  t:wait "1m"
  start(t, "night")
  t:expect_called("exec.run", WORK, 1)
  assert(web1.state == "draining")

  web2:recovers()
  t:answer("exec.run", {}, {})
  t:wait "1m"
  start(t, "night")
  t:expect("web", { "web1", "web2" })
  t:expect_no_problem()
end)

for name, code in pairs {
  ["check"] = 'check = check.lua { function(rs) rs:drain { wait = true, keep = 0 } return true end },',
  ["policy function"] = 'policy = function(vs) vs.servers[1]:drain { wait = true, keep = 0 } return vs:up() end,',
} do
  test("a " .. name .. " cannot wait", function(t)
    site(t)
    t:edit('name = "lone", check = check.tcp {},', 'name = "lone", ' .. code)
    t:wait "30s"
    t:expect_error "wait = true works in jobs, handlers and tasks"
    assert(t:server("lone1").state ~= "draining")
  end)
end

test("a roll stops at a resume, instead of updating at the next drain", function(t)
  local web1 = site(t)
  start(t, "roll")
  web1:resume()
  t:wait "1m"
  web1:connections(0)
  web1:drain "heap dump"
  expect_refusal(t, "its drain was ended before its update")
end)

test("a roll stops if the part of a machine that has already drained is resumed", function(t)
  local web1 = site(t)
  t:edit('real_server "192.168.1.1:80"', 'real_server "192.168.0.1:81"')
  t:edit("service = web,", "service = web, also = { lone },")
  t:wait "30s"
  web1:connections(0)
  t:server("lone1"):connections(5)
  start(t, "roll")
  web1:resume()
  t:server("lone1"):connections(0)
  t:wait "30s"
  t:expect_called("exec.run", WORK, 0)
  t:expect_problem("job-failed", "its drain was ended before its update")
end)

test("the steps of a roll may resume a server, and then update it again", function(t)
  site(t):connections(0)
  t:edit("service = web,", [[service = web, steps = function(run)
    local rs = run:machines()()[1]
    assert(rs:drain { why = run.why, owner = run.owner })
    while not run:is_drained(rs) do sleep "1s" end
    for _ = 1, 2 do
      run:update()
      rs:resume { owner = run.owner }
      sleep "30s"
    end
  end,]])
  start(t, "roll")
  t:wait "2m"
  t:expect_called("exec.run", WORK, 2)
end)

---Makes a server suspect, without taking it down.
local function suspect(t, server)
  server:refuses()
  server:fails_clients()
  t:wait "300ms"
  assert(server.suspect)
end

test("a drain waits at its start while keep depends on a suspect", function(t)
  local web1, web2 = site(t)
  web1:connections(0)
  suspect(t, web2)
  t:run("night", { wait = false })
  t:wait "1500ms"
  t:expect("web", { "web1", web2 = 0 })
  web2:recovers()
  t:wait "30s"
  t:expect_called("exec.run", WORK, 1)
  t:expect_no_problem()
end)

test("a drain that has waited for a suspect fails when that goes down", function(t)
  local _, web2 = site(t)
  suspect(t, web2)
  start(t, "night")
  expect_refusal(t, "web2 is down")
end)

test("after a minute, a drain counts a suspect as failed", function(t)
  local _, web2 = site(t)
  t:edit('name = "web", check = check.tcp {},', 'name = "web", observe = true, check = check.tcp { fall = 100 },')
  t:wait "10s"
  suspect(t, web2)
  start(t, "night")
  t:expect_no_problem "job-failed"
  t:wait "30s"
  expect_refusal(t, "web2 gets no clients")
end)

for recovers, updates in pairs { [true] = 1, [false] = 0 } do
  test("a roll waits for a suspect that it has updated, which recovers: " .. tostring(recovers), function(t)
    local web1 = site(t)
    t:edit('name = "web", check = check.tcp {},', 'name = "web", observe = true, check = check.tcp { fall = 100 },')
    t:edit("keep = 0, function(rs)", 'keep = 0, delay = "40s", function(rs)')
    web1:connections(0)
    t:wait "10s"
    start(t, "roll")
    t:expect_called("exec.run", WORK, 1)
    suspect(t, web1)
    t:wait "45s"
    t:expect_no_problem "job-failed"
    if recovers then web1:recovers() end
    t:wait "2m"
    t:expect_called("exec.run", { command = "work web2" }, updates)
  end)
end
