test("set-up code waits for a call that times out, but not for a long poll", function(t)
  t:answer("http.get", {}, "hangs")
  t:load "slow_setup.lua"
  t:server("web1"):stats { connection_rate = 7 }
  t:wait "16s"
  assert(t:stored "limit" == 10)
  assert(t:stored "rate" == 7)
end)
