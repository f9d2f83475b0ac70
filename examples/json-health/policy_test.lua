test("a slow server, or one whose certificate expires soon, gets half of its weight", function(t)
  t:load "policy.lua"
  t:wait "5s"
  t:server("192.168.0.1:443"):answers { after = "500ms" }
  t:server("192.168.0.2:443"):answers { expires = "10d" }
  t:expect("api", { ["192.168.0.1:443"] = 5, ["192.168.0.2:443"] = 5 }, { within = "10s" })
end)

test("a server without its database is taken out", function(t)
  t:load "policy.lua"
  t:wait "5s"
  t:server("192.168.0.1:443"):answers { json = { status = "ok", db = { connected = false }, queues = { { depth = 0 } } } }
  t:expect("api", { "192.168.0.2:443" }, { within = "20s" })
  t:expect_logged "db.connected is false"
end)
