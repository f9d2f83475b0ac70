virtual_server "10.0.0.1:80" {
  check = check.tcp { every = "10s", rise = 3 },
  real_server "192.168.0.1:80" { name = "web1" },
  real_server "192.168.0.2:80" { name = "web2" },
}
on("down", remedy { backoff = "5m", function() http.post "http://tools.example.org/repair" end })
