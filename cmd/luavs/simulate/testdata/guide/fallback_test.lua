local vip, first, second = "10.0.0.1:80", "192.168.0.1:80", "192.168.0.2:80"

test("the spare serves during a failure, but not during a drain", function(t)
  t:load "fallback.lua"
  t:expect(vip, { first, second }, { within = "10s" })
  t:server(first):refuses()
  t:expect(vip, { second, "spare" }, { within = "10s" })
  t:server(first):recovers()
  t:expect(vip, { first, second }, { within = "10s" })
  t:server(first):drain "work"
  t:wait "1m"
  t:expect(vip, { second })
end)
