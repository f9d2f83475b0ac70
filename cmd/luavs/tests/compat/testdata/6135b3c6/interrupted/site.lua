
web = virtual_server "10.0.0.1:80" {
  policy = policy.standard { quorum = 2, hysteresis = 1 },
  real_server "192.168.0.1:80", real_server "192.168.0.2:80",
  real_server "192.168.0.3:80" { check = check.lua { function() return not store.get "is broken" end } },
}
app = virtual_server "10.0.0.2:80" {
  drain = "1h",
  real_server "192.168.0.4:80" { name = "awaited" }, real_server "192.168.0.5:80" { name = "worked-on" },
  real_server "192.168.0.6:80",
}
cron("CRON_TZ=UTC 2 0 * * *", { name = "backup" }, function()
  app:find("worked-on"):drain { wait = true }
  app:find("awaited"):drain { wait = true }
end)
