local repairs = metrics.counter "repairs_total"

on("start", function()
  local port = 8080
  try(http.post("http://api.example.org/" .. url.escape(port), {
    query = { port = port },
    form = { ports = { "http", port } },
    headers = { Port = port },
  }))
  repairs:add(1, { port = port })
end)
