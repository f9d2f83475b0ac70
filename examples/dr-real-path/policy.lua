-- Direct routing (DSR) with a data-path health check.
--
-- Each real server needs the VIP on its loopback interface. A check of the server's
-- own address still passes if the VIP is missing or filtered. A check with
-- via = "service" fails, because it reaches the server through IPVS and the VIP.
--
-- Responses to that check come from the VIP, which the director also holds. To
-- accept them, set net.ipv4.conf.IF.accept_local=1 on the interface that faces the
-- servers (docs/how-to/network.md).

virtual_server "10.0.0.1:80" {
  name = "web",
  scheduler = "wlc",
  forward = "dr",
  observe = true,
  check = {
    check.http { path = "/healthz", host = "www.example.org" },
    check.http { path = "/healthz", host = "www.example.org", via = "service", every = "5s", fall = 2 },
  },
  real_server "10.0.0.11:80" { name = "web1" },
  real_server "10.0.0.12:80" { name = "web2" },
}

-- If only the data-path check fails, the server's network setup is the likely cause.
on("down", function(ev)
  local own, path = ev.server.checks[1], ev.server.checks[2]
  if own.state == "up" and path.state == "down" then
    log.warn("answers, but not under the virtual address: look at its loopback and rp_filter", { server = ev.server.name })
  end
end)
