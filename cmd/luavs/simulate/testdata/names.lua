virtual_server "10.0.0.1:80" { check = check.tcp {}, real_server "192.168.0.1:80" { name = "shop1" } }
virtual_server "10.0.0.2:80" { check = check.tcp {}, real_server "192.168.0.1:80" { name = "blog1" } }
