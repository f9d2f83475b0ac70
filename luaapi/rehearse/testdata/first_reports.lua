virtual_server "10.0.0.1:80" {
  name = "web",
  check = { check.tcp {}, check.ttl { ttl = "1h", initial = "up" } },
  policy = policy.standard { sorry_server = "192.168.0.9:80" },
  real_server "192.168.0.1:80" { name = "web1" },
}
