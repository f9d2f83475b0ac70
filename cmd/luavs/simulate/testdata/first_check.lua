virtual_server "10.0.0.1:80" {
  name = "web",
  check = check.tcp { every = "1m" },
  real_server "192.168.0.1:80" { name = "a" },
  real_server "192.168.0.2:80" { name = "b" },
  real_server "192.168.0.3:80" { name = "c" },
}
