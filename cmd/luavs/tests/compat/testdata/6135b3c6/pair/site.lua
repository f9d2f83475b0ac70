
virtual_server "10.0.0.1:80" {
  name = "web",
  real_server "127.0.0.1:80" { name = "resumed" },
  real_server "127.0.0.2:80" { name = "maintained" },
  real_server "127.0.0.3:80" { name = "weighted" },
}
