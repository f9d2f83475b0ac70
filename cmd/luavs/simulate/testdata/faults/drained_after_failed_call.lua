cron("0 3 * * *", function()
  local rs = web.servers[1]
  rs:drain("backup") -- bug
  -- fix: rs:drain { why = "backup", duration = "1h" }
  local run = exec.run { "ssh", rs.ip, "backup" }
  if not run or not run.ok then
    return
  end
  rs:resume()
end)
