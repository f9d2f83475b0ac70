web = virtual_server "10.0.0.1:80" { name = "web", drain = 0, servers_from = source.kubernetes { service = "shop/web" } }
