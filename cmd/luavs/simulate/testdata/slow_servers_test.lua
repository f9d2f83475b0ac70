test("only a call in a check, without a timeout of its own, gets most of the check's", function(t)
  t:answer("tcp.connect", {}, { text = "220 mail\r\n250 ok\r\n", after = "19s" })
  t:answer("http.get", {}, { status = 200, after = "17s" })
  t:load "slow_servers.lua"
  t:wait "3m"
  for _, name in ipairs { "smtp", "own", "spawned", "short" } do t:expect(name, { name }) end
  t:expect_logged "job: no complete answer within 5s"
end)

test("a function continues after calls that hang, unless its check has only the time of one call", function(t)
  t:answer("tcp.connect", {}, { text = "220 mail\r\n250 ok\r\n" })
  t:answer("http.get", {}, { status = 200, after = "1h" })
  t:load "slow_servers.lua"
  t:wait "3m"
  for _, name in ipairs { "tolerant", "tolerant_task" } do t:expect(name, { name }) end
  t:expect("brief", {})
  t:expect_logged "tolerant: no complete answer within 7.2s"
end)
