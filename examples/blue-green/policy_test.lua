test("the switch waits until both green servers are up", function(t)
  t:server("192.168.0.4:80"):refuses()
  t:load "policy.lua"
  t:wait "5s"
  t:never_empty "shop"
  t:edit('local active = "blue"', 'local active = "green"')
  t:wait "10s"
  t:expect("shop", { "192.168.0.1:80", "192.168.0.2:80" })
  t:server("192.168.0.4:80"):recovers()
  t:expect("shop", { "192.168.0.3:80", "192.168.0.4:80" }, { within = "10s" })
end)
