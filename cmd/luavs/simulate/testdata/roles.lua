local function database(fields)
  for n = 1, 3 do fields[n] = real_server("192.168.0." .. n .. ":5432") { name = "pg" .. n } end
  return fields
end

virtual_server "10.0.0.1:5432" (database {
  name = "writes", check = check.postgresql { role = "primary", every = "10s" }, policy = policy.primary {},
})
virtual_server "10.0.0.2:5432" (database { name = "reads", check = check.postgresql { role = "replica", every = "10s" } })

on("down", remedy { function(ev) http.post("http://192.168.0.9/restart/" .. ev.server.name) end })
