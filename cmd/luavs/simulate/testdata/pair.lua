local web = virtual_server "10.0.0.1:80" {
  name = "web", check = check.tcp {},
  real_server "192.168.0.1:80" { name = "web1" },
  real_server "192.168.0.2:80" { name = "web2" },
}

vrrp "web" {
  interface = "eth0", id = 51, peers = { "10.0.0.2", "10.0.0.3" }, addresses = { "10.0.0.1" },
  sync = "eth1",
  track = { { name = "haproxy", check.process "haproxy" } },
  on = { master = function() exec.run { "claim-ip" } end },
}

share { peers = { "192.168.0.252", "192.168.0.253" }, secret_file = "/etc/luavs/pair.secret" }

cron("0 3 * * *", { name = "backup", once = true }, function()
  local rs = web:find "web1"
  rs:drain { wait = true, duration = "1h" }
  exec.run { "backup" }
  rs:resume()
end)

every("1h", { name = "count", once = false }, function()
  log.info(("rate=%d total=%d active=%d"):format(web.stats.connection_rate, web.stats.connections, web:find("web1").active_connections))
end)
