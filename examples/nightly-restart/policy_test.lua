test("each server is restarted when its connections have closed", function(t)
  t:clock "2026-06-07 02:59"
  t:answer("exec.run", { command = "systemctl restart httpd" })
  t:load "policy.lua"
  t:wait "5s"
  t:server("web1"):connections(40)
  t:wait "5m"
  t:expect("www", { "web2", "web3", web1 = 0 })
  t:expect_called("exec.run", {}, 0)
  t:server("web1"):connections(0)
  t:wait "1m"
  t:expect_called("exec.run", {}, 3)
  t:expect("www", { "web1", "web2", "web3" })
end)

test("a server that does not recover stops the rolling restart", function(t)
  t:clock "2026-06-07 02:59"
  t:answer("exec.run", {}, function() t:server("web1"):refuses() end)
  t:load "policy.lua"
  t:wait "5s"
  t:wait "10m"
  t:expect("www", { "web2", "web3" })
  t:expect_called("exec.run", {}, 1)
  t:expect_error "roll: stopped at web1"
end)

for _, interruption in ipairs { "restart", "reboot", "reload" } do
  for _, moment in ipairs { "60s", "61s", "70s", "71s", "75s", "5m" } do
    test("nothing stays drained after a " .. interruption .. " at " .. moment, function(t)
      t:clock "2026-06-07 02:58:55"
      t:answer("exec.run", {}, { after = "10s" })
      t:load "policy.lua"
      t:wait "5s"
      t:server("web2"):connections(40)
      t:wait(moment)
      t[interruption](t)
      t:wait "15m"
      t:expect("www", { "web1", "web2", "web3" })
    end)
  end
end

test("an operator's maintenance outlasts the job and a restart", function(t)
  t:clock "2026-06-07 02:59"
  t:answer("exec.run", {}, { after = "30s" })
  t:load "policy.lua"
  t:wait "70s"
  t:server("web1"):maintenance "bad disk"
  t:wait "5m"
  t:expect_error "it did not come back: bad disk"
  t:restart()
  t:wait "1m"
  t:expect("www", { "web2", "web3" })
end)

test("a broken release does not spread after a restart", function(t)
  t:clock "2026-06-07 02:59"
  t:answer("exec.run", {}, { after = "30s" })
  t:load "policy.lua"
  t:wait "110s"
  t:expect_called("exec.run", {}, 2)
  t:server("web2"):refuses()
  t:restart()
  t:wait "15m"
  t:expect("www", { "web1", "web3" })
  t:expect_called("exec.run", {}, 2)
end)

test("an edit does not stop the rolling restart", function(t)
  t:clock "2026-06-07 02:59"
  t:answer("exec.run", {}, { after = "30s" })
  t:load "policy.lua"
  t:wait "70s"
  t:edit("wlc", "wrr")
  t:wait "5m"
  t:expect_called("exec.run", {}, 3)
  t:expect("www", { "web1", "web2", "web3" })
end)
