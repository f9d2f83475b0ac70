test("a lone director that is not fit keeps a vrrp, and withdraws an announce", function(t)
  t:load "vrrp.lua"
  t:wait "2m"
  t:expect_logged "web master as master: no other director"
  t:server("192.168.0.1:80"):refuses()
  t:wait "1m"
  t:expect_logged "web unfit as master: one is down"
  t:expect_logged "203.0.113.10/32 backup as backup: one is down"
  t:expect_called("notify.mail", { text = "vrrp web is ineligible: one is down" }, 1)
end)
