test("only a call in a check, without a timeout of its own, gets the rest of the check's", function(t)
  t:answer("tcp.connect", {}, { text = "220 mail\r\n250 ok\r\n", after = "19s" })
  t:answer("http.get", {}, { status = 200, after = "19s" })
  t:load "slow_servers.lua"
  t:wait "3m"
  for _, name in ipairs { "smtp", "own", "spawned", "short" } do t:expect(name, { name }) end
  t:expect_logged "job: no complete answer within 5s"
end)
