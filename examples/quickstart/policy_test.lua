test("without a server, clients get the sorry page", function(t)
  t:load "policy.lua"
  t:wait "5s"
  t:server("web1"):refuses()
  t:expect("web", { web2 = 3 }, { within = "3s" })
  t:server("web2"):refuses()
  t:expect("web", { "sorry page" }, { within = "3s" })
end)
