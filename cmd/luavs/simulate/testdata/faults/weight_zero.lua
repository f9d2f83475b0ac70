on("down", function(ev) ev.server.weight = 0 end)
on("up", function(ev)
  try(http.get("http://cache.example.org/warm")) -- bug
  -- fix: spawn(function() http.get("http://cache.example.org/warm") end)
  ev.server.weight = 1
end)
