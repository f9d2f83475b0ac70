local function start(t, clock)
  t:clock("2026-06-07 " .. clock)
  t:load "owners.lua"
  t:wait "5s"
end

test("a job ends only its own drain, also across a restart", function(t)
  start(t, "01:59")
  t:server("web1"):maintenance "bad disk"
  t:wait "2m"
  t:restart()
  t:wait "5m"
  t:expect("web", { "web2" })
  assert(t:server("web1").state == "maintenance")
end)

test("an operator's resume ends the policy's drain too", function(t)
  start(t, "01:59")
  t:server("web1"):maintenance()
  t:wait "2m"
  t:server("web1"):resume()
  t:expect("web", { "web1", "web2" }, { within = "5s" })
end)

test("a job without a drain of its own leaves the operator's", function(t)
  start(t, "02:04")
  t:server("web1"):maintenance()
  t:wait "2m"
  t:expect("web", { "web2" })
end)

test("a remedy owns its maintenance, and the policy can end it", function(t)
  start(t, "02:03")
  t:server("web1"):refuses()
  t:wait "30s"
  t:expect_logged "owners: remedy"
  t:server("web1"):recovers()
  t:wait "2m"
  t:expect("web", { "web1", "web2" })
end)
