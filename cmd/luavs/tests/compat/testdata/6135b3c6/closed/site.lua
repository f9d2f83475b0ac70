
shop = virtual_server "10.0.0.1:80" { name = "shop", real_server "192.168.0.1:80" }
blog = virtual_server "10.0.0.2:80" { name = "blog", real_server "192.168.0.2:80" }
wiki = virtual_server "10.0.0.3:80" { name = "wiki", real_server "192.168.0.3:80" }
on("drained", function() error "the inventory is offline" end)
cron("CRON_TZ=UTC 2 0 * * *", { name = "migration" }, function()
  blog:close { why = "migration" }
  wiki:servers()[1]:drain()
end)
