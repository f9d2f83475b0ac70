
virtual_server "10.0.0.1:80" { real_server "127.0.0.1:80" }
every("1s", { name = "backup", once = true }, function() end)
