virtual_server "10.0.0.1:80" {
  name = "web",
  check = check.http { every = "1s", timeout = "1s", fall = 1 },
  real_server "192.168.0.1:80" { name = "a" },
  real_server "192.168.0.2:80" { name = "b" },
}
