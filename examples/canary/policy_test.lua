test("a canary that fails gets no clients, and the log says so", function(t)
  t:load "policy.lua"
  t:wait "5s"
  t:server("192.168.0.4:80"):answers { status = 500 }
  t:expect("shop", { "192.168.0.1:80", "192.168.0.2:80", "192.168.0.3:80" }, { within = "10s" })
  t:expect_logged "the canary is down"
end)
