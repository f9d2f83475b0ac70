test("a mail server that is too busy is taken out", function(t)
  t:load "policy.lua"
  t:wait "5s"
  t:server("192.168.0.11:25"):answers { text = "421 too busy\r\n" }
  t:expect("10.0.0.1:25", { "192.168.0.12:25", "192.168.0.13:25" }, { within = "30s" })
  t:expect_logged "mail server down"
end)
