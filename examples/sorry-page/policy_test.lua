test("only the site without servers shows its sorry page", function(t)
  t:load "policy.lua"
  t:wait "5s"
  t:server("192.168.0.1:8080"):refuses()
  t:server("192.168.0.2:8080"):refuses()
  t:expect("10.0.0.1:8080", { "sorry page" }, { within = "10s" })
  t:expect("10.0.0.1:80", { "192.168.0.1:80", "192.168.0.2:80" })
end)
