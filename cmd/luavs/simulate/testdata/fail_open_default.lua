local web = virtual_server "10.0.0.1:80" {
  name = "web",
  check = check.http {},
  real_server "192.168.0.1:80" { name = "web1", tags = { slot = "blue" } },
  real_server "192.168.0.2:80" { name = "web2", tags = { slot = "blue" } },
  real_server "192.168.0.3:80" { name = "web3", tags = { slot = "green", canary = true } },
}

notify.mail { to = "pager@example.org", min_severity = "critical" }

on("start", function() log.info("started", { service = web.name }) end)
