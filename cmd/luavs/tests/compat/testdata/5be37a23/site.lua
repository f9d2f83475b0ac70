
virtual_server "10.0.0.1:80" {
  name = "web", drain = "1h", max_change = 1,
  check = check.tcp { every = "100ms", timeout = "50ms", port = 1, send = "s3cret", per_director = true },
  real_server "127.0.0.1:80" { name = "down" },
  real_server "127.0.0.2:80" { name = "drained", check = {} },
  real_server "127.0.0.3:80" { name = "maintained", check = {}, tags = { rack = "a" } },
}
local app = virtual_server "10.0.0.2:80" {
  servers_from = source.lua { function() return { { "127.0.0.5:80", weight = 5 } } end },
  real_server "127.0.0.4:80" { weight = store.get("weight", 1) },
}
virtual_server "10.0.0.3:80" {
  name = "voted",
  check = check.lua { every = "1s", timeout = "1s", function(server) return server.name == "passes", "by its name" end },
  real_server "192.0.2.1:80" { name = "passes" },
  real_server "192.0.2.2:80" { name = "fails" },
}
announce "10.0.0.1/32" {}
leader.run("job", function() sleep "1h" end)
local starts = metrics.counter("shop_starts_total", "How often it was put in force.")
on("start", function()
  starts:add()
  app:add("127.0.0.6:80", { name = "added", weight = 6, at_once = true, tags = { rack = "b" } })
  store.set("weight", 7)
end)