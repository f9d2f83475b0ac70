
virtual_server "10.0.0.1:80" {
  real_server "192.168.0.1:80" { name = "broken", check = check.lua { function() return false, "broken page" end } },
  real_server "192.168.0.2:80" { name = "resting" },
}
every("1h", { name = "nightly" }, function() end)
on("down", remedy { name = "restart", function() end })
window { name = "backup", cron = "* * * * *", duration = "1h", maintenance = { "resting" } }
