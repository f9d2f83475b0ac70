local vip, primary, replica = "10.0.0.1:3306", "192.168.0.1:3306", "192.168.0.2:3306"

test("a replica leaves while it lags, and the primary stays", function(t)
  t:load "lag.lua"
  t:server(primary):answers { text = "primary" }
  t:server(replica):answers { text = "30s" }
  t:wait "20s"
  t:expect(vip, { primary, replica })
  t:server(replica):answers { text = "31s" }
  t:expect(vip, { primary }, { within = "20s" })
end)
