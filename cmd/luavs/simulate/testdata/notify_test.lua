local function start(t)
  t:load "notify.lua"
  t:wait "20s"
end

test("one message for one cause, and one when it is over, also after a reload and a restart", function(t)
  start(t)
  t:server("web1"):fails "<!channel>"
  t:server("web2"):fails "<!channel>"
  t:wait "30s"
  t:expect_called("notify.mail", { subject = "shop is on its sorry server", text = "2 servers down: <!channel>" }, 1)
  t:expect_called("http.post", { body = "lt;!channel" }, 1)
  t:reload()
  t:wait "5m"
  t:restart()
  t:wait "5m"
  t:server("web1"):recovers()
  t:wait "30s"
  t:expect_called("notify.mail", { subject = "Resolved: shop serves its clients again", text = "LuaVS now has 1 open problem in total" }, 1)
  t:expect_called("notify.mail", {}, 2)
  t:expect_called("http.post", {}, 1)
  t:expect_logged "called with a resolved"
end)

test("a dead switch is one mail", function(t)
  t:env("RACK", "1000")
  start(t)
  t:wait "40s"
  t:server("192.168.1.1"):dies()
  t:wait "2m"
  t:expect_called("notify.mail", { subject = "1000 servers down: no answer" }, 1)
  t:expect_called("notify.mail", {}, 1)
  t:expect_called("http.post", {}, 0)
end)

test("a mail is sent again until the mail server takes it", function(t)
  local down, arrived = true, 0
  t:answer("notify.mail", {}, function()
    if down then return "refuses" end
    arrived = arrived + 1
  end)
  start(t)
  t:server("web1"):refuses()
  t:wait "30m"
  t:expect_logged "connection refused; will retry"
  down = false
  t:wait "30m"
  assert(arrived == 1, arrived)
end)

test("a server in maintenance may fail", function(t)
  start(t)
  t:server("web1"):maintenance()
  t:server("web1"):dies()
  t:wait "10m"
  t:expect_called("notify.mail", {}, 0)
end)
