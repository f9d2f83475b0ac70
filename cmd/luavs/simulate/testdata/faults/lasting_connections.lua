cron("0 3 * * *", function()
  local rs = web.servers[1]
  rs:drain("deploy") -- bug
  -- fix: rs:drain { why = "deploy", duration = "5m" }
  for _ = 1, 6 do
    if rs.active_connections == 0 then
      rs:resume()
      return
    end
    sleep("10s")
  end
end)
