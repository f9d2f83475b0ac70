virtual_server "10.0.0.1:80" {
  name = "web",
  scheduler = "wrr",
  policy = policy.weighted { function() return store.get("weight", 100) end, every = "1s" },
  real_server "192.168.0.1:80" { name = "web1" },
  real_server "192.168.0.2:80" { name = "web2" },
}
