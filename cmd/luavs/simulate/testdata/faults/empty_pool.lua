every("10s", function()
  local best
  for _, rs in ipairs(web.servers) do
    if rs.state == "up" then best = rs end
  end
  store.set("best", best.name) -- bug
  -- fix: store.set("best", best and best.name or "none")
end)
