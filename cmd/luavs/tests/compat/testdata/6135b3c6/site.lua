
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
  real_server "127.0.0.9:80" { name = "archived" },
}
virtual_server "10.0.0.3:80" {
  name = "voted",
  check = check.lua { every = "1s", timeout = "1s", function(server)
    if server.name == "replica" then return "standby", "by its name" end
    if server.name == "orphan" then return "orphan", "by its name" end
    if server.name == "full" then return "busy", "by its name" end
    return server.name == "passes", "by its name"
  end },
  real_server "192.0.2.1:80" { name = "passes" },
  real_server "192.0.2.2:80" { name = "fails" },
  real_server "192.0.2.3:80" { name = "replica" },
  real_server "192.0.2.4:80" { name = "orphan" },
  real_server "192.0.2.5:80" { name = "full" },
}
announce "10.0.0.1/32" {}
leader.run("job", function() sleep "1h" end)
every("1s", { name = "report" }, function() error "no disk" end)
every("8760h", { name = "archive" }, function()
  app:find("archived"):drain { why = "tape" }
  sleep "1h"
end)
every("8760h", function() log.info "yearly audit" end)
local starts = metrics.counter("shop_starts_total", "How often it was put in force.")
on("start", function()
  starts:add()
  app:add("127.0.0.6:80", { name = "added", weight = 6, at_once = true, tags = { rack = "b" } })
  store.set("weight", 7)
end)