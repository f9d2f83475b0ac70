virtual_server "10.0.0.1:514" {
  protocol = "udp",
  real_server "192.168.0.1:514" { name = "log1", check = check.udp { send = "<191>luavs: check" } },
}
