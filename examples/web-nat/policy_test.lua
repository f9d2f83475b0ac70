test("the sorry server is added when no server accepts connections, and removed when one recovers", function(t)
  t:load "policy.lua"
  t:wait "5s"
  t:never_empty "web"
  t:server("web1"):answers { status = 503 }
  t:server("web2"):hangs()
  t:wait "15s"
  t:expect("web", { "web1", "web2" })
  t:server("web1"):refuses()
  t:server("web2"):dies()
  t:expect("web", { "192.168.31.103:80" }, { within = "30s" })
  t:server("web1"):recovers()
  t:expect("web", { "web1" }, { within = "5s" })
end)
