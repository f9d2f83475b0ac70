-- Balances two web servers with NAT. The director holds the VIP 10.10.31.100 on the
-- client network, and is the default gateway of the web servers
-- (docs/how-to/network.md).

virtual_server "10.10.31.100:80" {
  name      = "web",
  scheduler = "rr",
  forward   = "nat",
  check     = check.http { path = "/", every = "1s", rise = 2, fall = 2 },

  real_server "192.168.31.101:80" { name = "web1" },
  real_server "192.168.31.102:80" { name = "web2" },

  -- The sorry server receives the traffic while neither server accepts connections.
  policy = policy.standard { sorry_server = "192.168.31.103:80" },
}
