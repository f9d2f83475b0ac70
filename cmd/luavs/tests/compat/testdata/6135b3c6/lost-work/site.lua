
is_eligible, repaired = false, "nothing"
virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }
vrrp "web" { interface = "eth0", id = 5, fit = function() return is_eligible end }
window { name = "night", cron = "CRON_TZ=UTC 0 0 * * *", duration = "1h", enter = function() every("1m", print) end }
on("unfit", remedy {
  name = "restart", backoff = "10m", settle = "1h",
  function(ev) repaired = ev.vip.name .. " in attempt " .. ev.attempt end,
})
