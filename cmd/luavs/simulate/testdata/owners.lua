local web = virtual_server "10.0.0.1:80" {
  name = "web",
  check = check.tcp { every = "1s" },
  real_server "192.168.0.1:80" { name = "web1" },
  real_server "192.168.0.2:80" { name = "web2" },
}
cron("0 2 * * *", function() web.servers[1]:drain("job") end)
cron("5 2 * * *", function() web.servers[1]:resume() end)
on("down", remedy { function(ev)
  ev.server:maintenance("repair")
  print("owners: " .. table.concat(web.servers[1].owners, ", "))
end })
