test("a server that hangs is restarted three times an hour at most, despite a restart and a reboot", function(t)
  t:answer("exec.run", { command = "ssh" })
  t:load "policy.lua"
  t:wait "5s"
  t:server("web1"):hangs()
  t:wait "3m"
  t:restart()
  t:wait "25m"
  t:reboot()
  t:wait "30m"
  t:expect("www", { "web2", "web3" })
  t:expect_called("exec.run", { command = "ssh 192.168.0.1 sudo systemctl restart httpd" }, 3)
end)

test("restarts that help for a while count towards the limit", function(t)
  t:answer("exec.run", { command = "ssh" })
  t:load "policy.lua"
  for _ = 1, 5 do
    t:server("web1"):hangs()
    t:wait "20s"
    t:server("web1"):recovers()
    t:wait "6m"
  end
  t:expect_called("exec.run", {}, 3)
end)
