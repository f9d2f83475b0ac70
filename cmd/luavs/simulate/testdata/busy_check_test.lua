test("the calls of health checks do not displace the others", function(t)
  t:answer("exec.run", {}, {})
  t:load "busy_check.lua"

  t:wait "105s"

  t:expect_called("icmp.ping", {}, 100000) -- the most that a test remembers
  t:expect_called("exec.run", { command = "reboot" }, 1)
end)
