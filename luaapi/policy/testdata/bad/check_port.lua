virtual_server { fwmark = 7,
  check = {
    check.tcp {}, -- want: this check needs port: real_server 192.168.0.1:0 stands for all ports; write the one to check, such as port = 80
    check.any { check.http {}, check.icmp {} }, -- want: this check needs port: real_server 192.168.0.1:0
    check.smtp {}, -- want: this check needs port: real_server 192.168.0.1:0
    check.tcp { port = 80 }, check.smtp { port = 25 },
    check.lua { function(rs) return true end },
  },
  real_server "192.168.0.1:0", real_server "192.168.0.2:0",
}
virtual_server { fwmark = 8, check = check.tcp {}, real_server "192.168.0.1:80" }
virtual_server "10.0.0.1:36412" { protocol = "sctp",
  check = check.tcp {}, -- want: this check needs port: it cannot speak SCTP; write the port on which the server answers over TCP or UDP
  real_server "192.168.0.1:36412",
}
virtual_server "10.0.0.1:36413" { protocol = "sctp",
  check = { check.tcp { port = 80 }, check.icmp {} },
  real_server "192.168.0.1:36413",
}
virtual_server "10.0.0.1:36414" { protocol = "sctp",
  check = check.tcp { port = 1 },
  real_server "192.168.0.1:36414",
}
