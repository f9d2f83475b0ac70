local web = virtual_server "10.0.0.1:80" { name = "web", real_server "192.168.0.1:80" { name = "web1" } }

local limit
on("start", function() limit = http.get "http://settings.example.org/limit" and 100 or 10 end)
on("start", function() store.set("limit", limit) end)
on("start", function()
  while true do http.get("http://settings.example.org/changes", { timeout = "5m" }) end
end)
on("start", function() store.set("rate", web.stats.connection_rate) end)
