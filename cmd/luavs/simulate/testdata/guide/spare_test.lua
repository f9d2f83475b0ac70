test("the spare is powered on despite a reload, a restart and a failing API", function(t)
  t:answer("http.post", { url = "power.example.org" }, { status = 200 })
  local outage = t:answer("http.post", { url = "power.example.org" }, "refuses")
  t:load "spare.lua"
  t:server("web1"):refuses()
  t:wait "1m"
  t:reload()
  t:wait "90s"
  t:expect_error "refused"
  t:restart()
  outage:cancel()
  t:wait "30s"
  assert(t:stored "power" == "on")

  t:answer("http.post", { body = "off" }, "hangs") -- The spare goes off, but the reply is lost.
  t:server("web1"):recovers()
  t:wait "1m"
  assert(t:stored "power" == "on")
  t:wait "2m"
  t:expect_error "no complete answer"
  assert(t:stored "power" == "unknown")
end)

test("a long stop of LuaVS does not count as failure time", function(t)
  t:answer("http.post", { url = "power.example.org" }, { status = 200 })
  t:load "spare.lua"
  t:server("web1"):refuses()
  t:wait "30s"
  t:restart "10m"
  t:wait "1m"
  t:expect_called("http.post", {}, 0)
  t:wait "2m"
  t:expect_called("http.post", { body = "on" }, 1)
end)
