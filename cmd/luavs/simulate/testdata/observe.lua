virtual_server "10.0.0.1:80" {
  name = "web", observe = true, check = check.http { port = 8080 },
  policy = policy.standard { minimum_up = tonumber(env.get("MINIMUM", "0")) },
  real_server "192.168.0.1:80" { name = "web1" },
  real_server "192.168.0.2:80" { name = "web2" },
  on = { suspect = function(ev) log.info(ev.kind .. " " .. ev.server.name .. " " .. tostring(ev.server.suspect)) end },
}

on("trusted", function(ev) log.info(ev.kind .. " " .. ev.server.name .. " " .. tostring(ev.server.suspect)) end)
notify.mail { to = "ops@example.org" }
