virtual_server "10.0.0.1:80" {
  name = "web",
  check = check.http { every = "10s", timeout = "30s" },
  policy = policy.standard { backups = { "192.168.0.2:80" } },
  real_server "192.168.0.1:80" { name = "a" },
  real_server "192.168.0.2:80" { name = "b" },
}

virtual_server "10.0.0.2:80" {
  name = "farm",
  check = check.http {},
  policy = policy.standard { sorry_server = "192.168.0.9:80", quorum = 3, hysteresis = 1 },
  real_server "192.168.1.1:80" { name = "w" },
  real_server "192.168.1.2:80" { name = "x" },
  real_server "192.168.1.3:80" { name = "y" },
  real_server "192.168.1.4:80" { name = "z" },
}
