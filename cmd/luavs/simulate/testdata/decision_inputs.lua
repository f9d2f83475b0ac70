-- Tests replace OPTIONS.
virtual_server "10.0.0.1:80" {
  name = "web",
  scheduler = "wrr",
  check = check.http { every = env.get "EVERY" or "200ms" },
  servers_from = source.lua { id = "registry", every = "1s", function() return {} end },
  -- OPTIONS
}
