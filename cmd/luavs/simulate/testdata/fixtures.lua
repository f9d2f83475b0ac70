local farm = { name = "web", policy = policy.weighted { function(rs) return 1 + rs.stats.connection_rate end, every = "1s" } }
for i, addr in ipairs(data.load "farm.yaml") do farm[i] = real_server(addr) { name = "web" .. i } end
virtual_server "10.0.0.1:80" (farm)

log.info("loaded", { release = store.get("release", { name = "none" }).name })

every("10s", function()
  local res = http.get("http://api.example.org/", { bearer = store.get("token", "none"), headers = { Host = "inner" } })
  if res then log.info(res.headers["Content-Type"] .. " " .. res.body) end
  log.info("total", { rate = ipvs.find("10.0.0.1:80").stats.connection_rate })
end)
