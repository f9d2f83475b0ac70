test("only the HTTP check notices a server that hangs", function(t)
  t:load "policy.lua"
  t:wait "5s"
  t:server("192.168.0.1"):hangs()
  t:wait "30s"
  t:expect("http", { "192.168.0.2:80", "192.168.0.3:80" })
  t:expect("https", { "192.168.0.1:443", "192.168.0.2:443", "192.168.0.3:443" })
end)
