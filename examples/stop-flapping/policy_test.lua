test("one refused connection is enough, and the server comes back slowly", function(t)
  t:load "policy.lua"
  t:wait "5s"
  t:server("192.168.0.1:80"):refuses()
  t:expect("10.0.0.1:80", { "192.168.0.2:80", "192.168.0.3:80" }, { within = "6s" })
  t:server("192.168.0.1:80"):recovers()
  t:expect("10.0.0.1:80", { "192.168.0.2:80", "192.168.0.3:80", ["192.168.0.1:80"] = 1 }, { within = "30s" })
  t:expect("10.0.0.1:80", { "192.168.0.2:80", "192.168.0.3:80", ["192.168.0.1:80"] = 100 }, { within = "61s" })
end)
