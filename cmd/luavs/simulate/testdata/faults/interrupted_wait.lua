cron("0 3 * * 0", function()
  local rs = web.servers[1]
  rs:maintenance("cooling down") -- bug
  -- fix: rs:maintenance { why = "cooling down", duration = "3m" }
  sleep("2m")
  rs:resume()
end)
