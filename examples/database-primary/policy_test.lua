local primary, replica = { text = "primary" }, { text = "replica" }

test("writes follow a failover, and stay when the old primary returns", function(t)
  t:server("192.168.0.2:5432"):answers(replica)
  t:server("192.168.0.4:6379"):fails("is a replica", "role=primary")
  t:load "policy.lua"
  t:wait "5s"
  t:expect("pg-write", { "pg1" })
  t:expect("pg-read", { "pg2" })

  t:server("pg1"):refuses()
  t:server("pg2"):answers(primary)
  t:wait "5s"
  t:expect("pg-write", { "pg2" })
  t:expect("pg-read", { "pg2" })

  t:server("pg1"):answers(primary)
  t:wait "5s"
  t:expect_logged "pg1 and pg2 claim the primary role; only pg2 gets clients"
  t:reload()
  t:restart "1m"
  t:wait "5s"
  t:expect("pg-write", { "pg2" })
  t:reboot "1m"
  t:wait "5s"
  t:expect("pg-write", { "pg2" })
end)
