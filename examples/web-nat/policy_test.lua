test("the sorry server is added when no server is healthy, and removed when one recovers", function(t)
  t:load "policy.lua"
  t:wait "5s"
  t:never_empty "web"
  t:server("web1"):answers { status = 503 }
  t:server("web2"):hangs()
  t:expect("web", { "192.168.31.103:80" }, { within = "30s" })
  t:server("web1"):recovers()
  t:expect("web", { "web1" }, { within = "5s" })
end)
