local both = { "web1", "web2" }

local function start(t)
  local lb1, lb2 = t:pair()
  t:clock "2026-06-07 02:50"
  t:answer("exec.run", {}, { code = 0 })
  t:load "pair_as_one.lua"
  return lb1, lb2
end

local function expect_calls(t, command, times) t:expect_called("exec.run", { command = command }, times) end

test("a drain waits for the connections of a new master", function(t)
  local lb1, lb2 = start(t)
  lb1:yields()
  t:wait "10s"
  local client = t:connect("web", { server = "web1" })
  t:wait "10s"
  lb2:run("drain", { wait = false })
  t:wait "20s"
  expect_calls(t, "drained", 0)
  client:close()
  t:wait "10s"
  expect_calls(t, "drained", 1)
end)

test("a drain does not wait for a director that lacks the virtual server", function(t)
  local lb1, lb2 = start(t)
  t:edit('vrrp "web"', '-- vrrp "web"')
  lb2:edit("10.0.0.1:80", "10.0.0.1:81")
  t:wait "1m"
  lb1:run("drain", { wait = false })
  t:wait "10s"
  expect_calls(t, "drained", 1)
end)

test("a job of a new master counts the clients that have reconnected, despite its timeout", function(t)
  local lb1, lb2 = start(t)
  t:wait "1m"
  lb1:yields()
  t:wait "2s"
  lb2:run("count", { wait = false })
  t:wait "5s"
  t:connect("web", { server = "web1" })
  t:wait "20s"
  expect_calls(t, "report", 0)
  t:wait "6s"
  expect_calls(t, "report active=1", 1)
end)

test("a job of a backup does not wait for counters", function(t)
  local _, lb2 = start(t)
  lb2:run("count", { wait = false })
  t:wait "1s"
  expect_calls(t, "report active=0", 1)
end)

test("a wait for counters fails if the VIP leaves", function(t)
  local lb1 = start(t)
  lb1:run("count", { wait = false })
  lb1:yields()
  t:wait "5s"
  t:expect_error "has lost the VIP"
  expect_calls(t, "report", 0)
end)

test("a job waits for counters after a start, but not after a reload", function(t)
  local lb1 = start(t)
  t:edit('vrrp "web"', '-- vrrp "web"')
  t:wait "1m"
  lb1:restart()
  lb1:run("count", { wait = false })
  t:wait "28s"
  expect_calls(t, "report", 0)
  t:wait "3s"
  expect_calls(t, "report", 1)
  t:reload()
  lb1:run("count", { wait = false })
  t:wait "1s"
  expect_calls(t, "report", 2)
end)

test("a stop of the master hands over, and then lets a job finish", function(t)
  local lb1, lb2 = start(t)
  t:answer("exec.run", { command = "finished" }, function() assert(lb2.state == "master") end)
  lb1:run("long", { wait = false })
  lb1:restart()
  expect_calls(t, "finished", 1)
end)

local function count_ticks_during_a_stop(t, is_held_up)
  local _, lb2 = start(t)
  lb2:edit("-- more", [[for _, pause in ipairs { "7s", "8s" } do
    every("5s", function() exec.run { "tick" }; sleep(pause); exec.run { "tock" } end)
  end]])
  local open, ticks = 0, 0
  t:answer("exec.run", { command = "tick" }, function() open, ticks = open + 1, ticks + 1 end)
  t:answer("exec.run", { command = "tock" }, function() open = open - 1 end)
  t:wait "12s"
  if is_held_up then lb2:run("long", { wait = false }) end
  ticks = 0
  lb2:restart()
  assert(open == 0, "the stop has cut a run off")
  return ticks
end

test("frequent jobs continue while a stop waits for earlier work", function(t)
  assert(count_ticks_during_a_stop(t, true) >= 6)
end)

test("frequent jobs do not hold up a stop by themselves", function(t)
  assert(count_ticks_during_a_stop(t, false) <= 2)
end)

test("a frequent job with once is not repeated after a crash", function(t)
  local lb1, lb2 = start(t)
  lb2:yields()
  t:edit("-- more", [[cron("*/20 * * * * *", { once = true }, function() exec.run { "bill", math.floor(time.now() / 20) }; sleep "2s" end)]])
  local seen, runs = {}, 0
  t:answer("exec.run", { command = "bill" }, function(call)
    seen[call.command], runs = (seen[call.command] or 0) + 1, runs + 1
  end)
  repeat t:wait "1s" until runs == 2
  lb1:dies()
  lb1:recovers()
  t:wait "1m"
  assert(runs > 2)
  for command, times in pairs(seen) do assert(times == 1, command .. " ran twice") end
end)

local function start_roll(t)
  local lb1, lb2 = start(t)
  t:answer("exec.run", { command = "update" }, { after = "5m" })
  lb1:run("roll", { wait = false })
  t:wait "20s"
  expect_calls(t, "update web1", 1)
  return lb1, lb2
end

test("the drain of a roll expires on the other director if its own has died", function(t)
  local lb1, lb2 = start_roll(t)
  lb1:dies()
  t:wait "1m"
  lb2:expect("web", { "web2" })
  lb2:expect_problem("roll-stopped", "cannot be reached")
  t:wait "90s"
  lb2:expect("web", both)
  lb1:recovers()
  t:wait "30s"
  lb1:expect("web", both)
  lb2:expect("web", both)
end)

test("a backup that is cut off lets no drain of a roll expire", function(t)
  local lb1, lb2 = start_roll(t)
  lb2:loses_link()
  t:wait "3m"
  lb2:recovers()
  t:wait "30s"
  lb1:expect("web", { "web2" })
end)

test("a short split leaves the drain of a running roll as it is", function(t)
  local lb1, lb2 = start_roll(t)
  lb2:loses_peer()
  t:wait "30s"
  lb2:recovers()
  t:wait "150s"
  lb1:expect("web", { "web2" })
  lb2:expect("web", { "web2" })
end)

test("a drain waits for the backup's clients if no vrrp lists the address", function(t)
  local lb1, lb2 = start(t)
  t:edit(', addresses = { "10.0.0.1" }', "")
  t:wait "1m"
  lb2:server("web1"):connections(5, 0)
  t:wait "10s"
  lb1:run("drain", { wait = false })
  t:wait "20s"
  expect_calls(t, "drained", 0)
end)

test("a stop begins no frequent job that it would cut off", function(t)
  local _, lb2 = start(t)
  lb2:edit("-- more", [[every("1m", function() exec.run { "tick" }; sleep "45s"; exec.run { "tock" } end)]])
  local open = 0
  t:answer("exec.run", { command = "tick" }, function() open = open + 1 end)
  t:answer("exec.run", { command = "tock" }, function() open = open - 1 end)
  repeat t:wait "1s" until open == 1
  t:wait "30s"
  lb2:run("long", { wait = false })
  lb2:restart()
  assert(open == 0, "the stop has cut a run off")
end)
