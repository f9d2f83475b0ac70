local message = { url = "hooks.slack.com", body = "fewer than two servers are up" }

test("the alert is sent after five minutes, despite a reload and a restart", function(t)
  t:clock "2026-01-05 08:58"
  t:answer("http.post", { url = "hooks.slack.com" }, { status = 200 })
  t:load "alert.lua"
  t:wait "1m"
  t:server("192.168.0.1:80"):refuses()
  t:wait "2m"
  t:expect_called("http.post", { body = "LuaVS is watching" }, 1)
  t:reload()
  t:restart()
  t:wait "2m"
  t:expect_called("http.post", message, 0)
  t:wait "2m"
  t:expect_called("http.post", message, 1)
  t:server("192.168.0.1:80"):recovers()
  t:wait "1m"
  t:expect_no_problem "alert-firing"
end)

test("a closed site raises no alert", function(t)
  t:answer("http.post", { url = "hooks.slack.com" }, { status = 200 })
  t:load "alert.lua"
  t:close("10.0.0.1:80", { duration = "1h" })
  t:wait "10m"
  t:expect_called("http.post", message, 0)
end)
