-- Service discovery from DNS, such as a Kubernetes headless service or Consul, and
-- from a file of spare servers that configuration management writes. New servers
-- receive traffic once their health check passes, and removed servers are drained.
-- If a source fails, LuaVS keeps its last list.

virtual_server "10.0.0.1:80" {
  name      = "shop",
  scheduler = "wlc",
  drain     = "1m",
  check     = check.http { path = "/healthz" },
  observe   = true,

  servers_from = {
    -- Other pods get the addresses of those that are gone, so an empty list must apply.
    source.dns { name = "_http._tcp.shop.example.org", type = "SRV", resolver = "192.0.2.53", allow_empty = true },
    source.file { path = "/etc/luavs/spare.yaml", allow_empty = true },
  },

  real_server "192.168.0.1:80" { name = "always-there" },

  policy = policy.standard { sorry_server = "192.168.0.9:80" },
}

on("added", function(ev)
  log.info("joined", { server = ev.server.name, by = ev.server.origin })
end)
