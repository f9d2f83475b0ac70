test("a server that hangs is restarted and taken out", function(t)
  t:answer("exec.run", { command = "ssh" }, { after = "20s" })
  t:server("192.168.31.101"):answers { status = 200 }
  t:server("192.168.31.102"):answers { status = 200 }
  t:load "policy.lua"
  t:wait "5s"
  t:server("192.168.31.101"):hangs()
  t:expect("10.10.31.100:80", { "192.168.31.102:80" }, { within = "5s" })
  t:expect_called("exec.run", {}, 0)
  t:wait "1m"
  t:expect_called("exec.run", { command = "ssh 192.168.31.101" }, 1)
end)

test("while all servers are slow, none is restarted", function(t)
  t:answer("exec.run", { command = "ssh" }, { after = "20s" })
  t:server("192.168.31.101"):hangs()
  t:server("192.168.31.102"):hangs()
  t:load "policy.lua"
  t:wait "1m"
  t:expect_called("exec.run", {}, 0)
  t:server("192.168.31.102"):answers { status = 200 }
  t:wait "1m"
  t:expect_called("exec.run", { command = "ssh 192.168.31.101" }, 1)
end)
