virtual_server "10.0.0:80" { -- want: got "10.0.0"
  sorry_redirect = "http://example.org/", persistence = 5, persistence_netmask = "255.255.255.0",
  real_server "192.168.0.1:80",
}
virtual_server { fwmark = "x", -- want: want an integer
  policy = policy.ldirectord { fallback = "127.0.0.1:80" },
}
virtual_server "10.0.0.1:80" {
  real_server "db1:80", -- want: write servers_from = source.lua { function() return { "db1:80" } end }
  real_server "192.168.0.300:80", -- want: got "192.168.0.300"
  real_server "192.168.0.3:80" { name = "K\246ln" }, -- want: is not UTF-8, but perhaps Latin-1
  policy = policy.standard { backups = { "192.168.0.300:80" } },
}
