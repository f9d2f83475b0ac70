test("a server that joins gets clients only once it is healthy", function(t)
  t:source("serf", { "192.168.0.1:80", "192.168.0.2:80" })
  t:server("192.168.0.2:80"):refuses()
  t:load "policy.lua"
  t:wait "1m"
  t:expect("web", { "192.168.0.1:80" })
  t:server("192.168.0.2:80"):recovers()
  t:wait "1m"
  t:expect("web", { "192.168.0.1:80", "192.168.0.2:80" })
end)
