virtual_server "10.0.0.1:80" {
  name = "web",
  check = check.http { every = "1s" },
  servers_from = source.lua { id = "registry", every = "1s", function() return {} end },
  policy = policy.standard {},
}
