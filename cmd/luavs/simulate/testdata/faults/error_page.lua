every("1m", function()
  local response = try(http.get("http://monitor.example.org/load"))
  local report = json.decode(response.body) -- bug
  -- fix: local report = assert(json.decode(response.body))
  store.set("load", report.load)
end)
