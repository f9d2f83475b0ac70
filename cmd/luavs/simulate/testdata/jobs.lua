local web = virtual_server "10.0.0.1:80" { name = "web", check = check.tcp {}, real_server "192.168.0.1:80" { name = "web1" } }

-- Each run switches the server on or off, so a repeated run shows.
cron("0 3 * * *", { catch_up = "1h", jitter = "10m" }, function()
  local rs = web.servers[1]
  if rs.state == "up" then rs:maintenance() else rs:resume() end
end)
