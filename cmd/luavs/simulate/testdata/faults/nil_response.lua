every("1m", function()
  local response = http.get("http://monitor.example.org/ping")
  if response.status ~= 200 then -- bug
  -- fix: if not response or response.status ~= 200 then
    log.warn("the monitor is unreachable")
  end
end)
