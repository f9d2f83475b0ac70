local function error_rate(t, server, rate)
  t:answer("http.get", { url = server }, { json = { error_rate = rate } })
end

test("the circuit closes after a minute, despite a reload, a restart and a reboot", function(t)
  error_rate(t, "/stats", 0)
  t:load "policy.lua"
  t:wait "5s"
  error_rate(t, "192.168.0.1", 0.9)
  t:run "breaker"
  t:expect("web", { "web2", "web3" })
  t:expect_metric("breaker_trips_total", 1, { server = "web1" })

  error_rate(t, "192.168.0.1", 0)
  t:reload()
  t:restart "5s"
  t:reboot "5s"
  t:wait "45s"
  t:expect("web", { "web2", "web3" })
  t:expect("web", { "web1", "web2", "web3" }, { within = "15s" })
  t:expect_no_problem()
end)

test("two servers stay if all of them fail requests", function(t)
  error_rate(t, "/stats", 0.9)
  t:load "policy.lua"
  t:wait "30s"
  t:expect("web", { "web2", "web3" })
end)
