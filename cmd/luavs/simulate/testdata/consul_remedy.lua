virtual_server "10.0.0.1:80" { name = "web", check = check.tcp {}, servers_from = source.consul { service = "web" } }
on("down", remedy { grace = "1s", at_once = 3, function(ev) try(http.post("http://repair.example.org/" .. ev.server.ip)) end })
