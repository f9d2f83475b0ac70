local parked = {} -- bug
-- fix: local parked = store.get("parked") or {}
on("down", function(ev)
  parked[ev.server.name] = true
  store.set("parked", parked)
  ev.server:drain("it has failed")
end)
every("5m", function()
  for _, rs in ipairs(web.servers) do
    if parked[rs.name] then
      rs:resume()
      parked[rs.name] = nil
      store.set("parked", parked)
    end
  end
end)
