-- One machine with two ports. A third virtual server has one of them under another name.
local health = check.http { port = 9000 }
virtual_server "10.0.0.1:80" { name = "http", check = check.tcp {}, real_server "192.168.0.1:80" { name = "web1" } }
virtual_server "10.0.0.1:443" {
  name = "https", check = { check.tcp {}, check.ttl { ttl = "1m" } }, real_server "192.168.0.1:443" { name = "web1" },
}
virtual_server "10.0.0.2:443" { name = "other", check = check.tcp {}, real_server "192.168.0.1:443" { name = "other1" } }

-- Two servers on another machine, which share a health port.
virtual_server "10.0.0.3:80" { name = "shop", check = health, real_server "192.168.0.2:80" { name = "shop1" } }
virtual_server "10.0.0.3:81" { name = "blog", check = health, real_server "192.168.0.2:81" { name = "blog1" } }
