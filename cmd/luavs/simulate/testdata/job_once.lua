vrrp "pair" { interface = "eth0", id = 51, addresses = "10.0.0.1" }
share { peers = { "10.0.0.2", "10.0.0.3" }, secret_file = "/etc/luavs/secret" }

local web = virtual_server "10.0.0.1:80" { name = "web", real_server "192.168.0.1:80" { name = "web1" } }

cron("0 3 * * *", { name = "backup", once = true, catch_up = "1h" }, function() web:find("web1"):drain() end)
