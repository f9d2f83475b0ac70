local web = virtual_server "10.0.0.1:80" {
  name = "web",
  check = check.tcp { every = "2s" },
  real_server "192.168.0.1:80" { name = "web1" },
  real_server "192.168.0.2:80" { name = "web2" },
}

local function migrate(options)
  web:close("migration", options)
  sleep "10m"
  if store.get "fails" then error "disk full" end
  if not store.get "stays closed" then web:reopen() end
end

cron("0 0 29 2 *", { name = "migrate" }, function() migrate() end)
cron("0 0 29 2 *", { name = "timed" }, function() migrate { duration = "30m" } end)

on("drained", function() if store.get "handles" then migrate() end end)
on("down", remedy { function()
  if store.get "began" then return end
  store.set("began", true)
  migrate()
end })
