local both = { "web1", "web2" }

local function start(t)
  local lb1, lb2 = t:pair()
  t:answer("exec.run", {}, { code = 0 })
  t:load "pair.lua"
  return lb1, lb2
end

test("a pair starts with lb1 as its master, and without a problem", function(t)
  local lb1, lb2 = start(t)
  assert(t:master() == lb1 and lb1.state == "master" and lb2.state == "backup" and lb2.name == "lb2")
  t:expect("web", both)
  lb2:expect("web", both)
  t:wait "2m"
  t:expect_no_problem()
  t:expect_called("exec.run", { command = "claim-ip" }, 1)
end)

test("clients get nothing between the death of the master and the takeover", function(t)
  local lb1, lb2 = start(t)
  lb1:dies()
  t:expect("web", {})
  assert(lb1.state == "dead" and not pcall(t.master, t) and not pcall(t.connect, t, "web"))
  t:expect("web", both, { within = "5s" })
  t:wait "1s"
  t:expect_called("exec.run", { command = "claim-ip", director = lb2 }, 1)
  lb1:recovers()
  t:wait "2m"
  assert(t:master() == lb2 and lb1.state == "backup")
  t:expect_called("exec.run", { command = "claim-ip", director = lb1 }, 1)
  t:expect_no_problem()
end)

test("a dead director finishes nothing", function(t)
  local lb1 = start(t)
  local client = t:connect("web", { server = "web1" })
  t:wait "10s"
  t:run("backup", { wait = false })
  t:wait "10s"
  lb1:dies()
  client:close()
  t:wait "5m"
  t:expect_called("exec.run", { command = "backup" }, 0)
end)

test("directors that lose each other are both master, and both tables count", function(t)
  local lb1, lb2 = start(t)
  lb2:loses_peer()
  t:wait "10s"
  assert(lb1.state == "master" and lb2.state == "master")
  lb2:server("web1"):drain()
  lb1:expect("web", both)
  assert(not pcall(t.expect, t, "web", both))
  lb2:recovers()
  t:expect("web", { "web2" }, { within = "30s" })
  t:wait "5s"
  assert(t:master())
end)

test("a backup without its link does not take over", function(t)
  local lb1, lb2 = start(t)
  lb2:loses_link()
  t:wait "1m"
  assert(t:master() == lb1)
  t:expect_called("exec.run", { director = lb2 }, 0)
end)

test("a master that loses the servers gives up the VIP", function(t)
  local lb1, lb2 = start(t)
  lb1:loses_servers()
  t:wait "1m"
  assert(t:master() == lb2)
  t:expect("web", both)
end)

test("a tracked check can fail on one director", function(t)
  local lb1, lb2 = start(t)
  lb1:track("haproxy"):fails()
  t:wait "20s"
  assert(t:master() == lb2 and lb1:track("haproxy").state == "down" and lb2:track("haproxy").state == "up")
end)

test("a yield lasts across a restart, until the director recovers", function(t)
  local lb1, lb2 = start(t)
  t:never_empty "web"
  lb1:yields()
  lb1:restart()
  t:wait "20s"
  assert(t:master() == lb2)
  lb1:recovers()
  t:wait "5s"
  lb2:yields "web"
  t:wait "5s"
  assert(t:master() == lb1)
end)

test("an edit can reach one director", function(t)
  local _, lb2 = start(t)
  lb2:edit('{ name = "web2" }', '{ name = "web2", weight = 5 }')
  t:wait "5s"
  t:expect("web", { web1 = 1, web2 = 1 })
  t:master():reboot()
  t:expect("web", { web1 = 1, web2 = 5 }, { within = "5s" })
end)

test("share replicates commands and stored values", function(t)
  local lb1, lb2 = start(t)
  lb1:store("colour", "blue")
  t:server("web1"):drain()
  t:wait "1s"
  lb1:dies()
  t:expect("web", { "web2" }, { within = "5s" })
  assert(lb2:stored "colour" == "blue")
end)

test("sync saves all connections but the newest", function(t)
  local lb1 = start(t)
  local old = t:connect "web"
  t:wait "10s"
  local new = t:connect "web"
  assert(old.server == "web1" and new.server == "web2")
  lb1:dies()
  t:wait "10s"
  assert(not old.cut and new.cut)
end)

test("without sync, a failover cuts connections", function(t)
  local lb1 = start(t)
  t:edit('sync = "eth1",', "")
  local client = t:connect "web"
  t:wait "20s"
  lb1:yields()
  t:wait "5s"
  assert(client.cut)
end)

test("the counters of a new master begin at zero, apart from synchronised connections", function(t)
  local lb1, lb2 = start(t)
  t:connect("web", { server = "web1" })
  t:server("web1"):stats { connection_rate = 100, connections = 5000 }
  t:wait "1m"
  lb1:run "count"
  lb1:expect_logged "rate=100 total=5001 active=1"
  lb1:yields()
  t:wait "1s"
  lb2:run "count"
  lb2:expect_logged "total=0 active=1"
end)

test("on one director, a connection holds up a drain", function(t)
  t:answer("exec.run", {}, { code = 0 })
  t:load "pair.lua"
  t:wait "10s"
  local client = t:connect("web", { server = "web1" })
  t:run("backup", { wait = false })
  t:wait "5m"
  t:expect_called("exec.run", { command = "backup" }, 0)
  client:close()
  t:wait "10s"
  t:expect_called("exec.run", { command = "backup" }, 1)
  assert(not client.cut)
end)

test("on one director, a connection survives a restart, but neither a reboot nor the removal of its server", function(t)
  t:answer("exec.run", {}, { code = 0 })
  t:load "pair.lua"
  t:wait "10s"
  local first, second = t:connect "web", t:connect "web"
  t:restart()
  t:server("web1"):refuses()
  t:wait "30s"
  assert(first.cut and not second.cut)
  t:reboot()
  assert(second.cut)
end)
