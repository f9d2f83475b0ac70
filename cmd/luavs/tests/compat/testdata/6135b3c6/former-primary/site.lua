
db = virtual_server "10.0.0.1:5432" {
  policy = policy.primary {},
  check = check.lua { every = "1s", function(server)
    local role = store.get(server.name, server.name == "old" and "primary" or "standby")
    if role == "standby" then return "standby" end
    return role == "primary"
  end },
  real_server "192.168.0.1:5432" { name = "old" },
  real_server "192.168.0.2:5432" { name = "new" },
}
