web = virtual_server "10.0.0.1:80" {
  name = "web", drain = 0,
  servers_from = source.kubernetes { node_port = 80, server = { "http://192.0.2.1", "http://192.0.2.2" } },
}
