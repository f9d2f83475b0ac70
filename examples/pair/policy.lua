-- A web site on a pair of directors, which both get this file. docs/how-to/failover.md has the steps.
-- Replace the addresses, the interfaces, the host name, the path of the health page and the chat's URL.
--
-- For the built-in proxy, delete the two lines marked "NAT" and "IPVS", and add "--dataplane proxy --proxy-vips" to
-- LUAVS_FLAGS. The servers then keep their own gateway, but a failover cuts open connections.

virtual_server "10.0.0.1:80" {
  name       = "http",
  check      = check.http { host = "www.example.org", path = "/healthz", status = { 200, 301 } },
  sorry_page = "sorry.html", -- what clients get while no server is left
  real_server "192.168.0.1:80" { name = "web1" },
  real_server "192.168.0.2:80" { name = "web2" },
}

-- The certificate stays on the servers, and must be valid for host. If it is self-signed, add verify = false to the check.
-- LuaVS has no certificate for a sorry page, so HTTPS needs a sorry_server, which is a web server of your own:
--   policy = policy.standard { sorry_server = "192.168.0.9:443" },
virtual_server "10.0.0.1:443" {
  name      = "https",
  check     = check.https { host = "www.example.org", path = "/healthz" },
  real_server "192.168.0.1:443" { name = "web1" },
  real_server "192.168.0.2:443" { name = "web2" },
}

vrrp "web" {
  interface = "eth0",
  id        = 51, -- unique on this network
  peers     = { "10.0.0.2", "10.0.0.3" }, -- the directors' own addresses
  addresses = {
    "10.0.0.1", -- the VIP
    { "192.168.0.254", interface = "eth1" }, -- NAT: the servers' default gateway
  },
  sync      = "eth1", -- IPVS: open connections survive a failover
}

-- A command such as luavs drain applies to both directors, and each alert is sent once.
share { peers = { "10.0.0.2", "10.0.0.3" }, secret_file = "/etc/luavs/pair.secret" }

-- Report failures and failovers to a webhook of Slack or a compatible chat. If you have none, delete this line.
notify.slack { url = "https://chat.example.org/hooks/replace-me", services = "*" }
