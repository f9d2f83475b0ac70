local function call(what) http.get("http://192.0.2.1/" .. what) end

local backup = window {
  name = "backup", cron = "0 2 * * *", duration = "10m",
  maintenance = { "web1", "found1" },
  enter = function() sleep "20s"; call "enter" end,
  leave = function() call "leave" end,
}

virtual_server "10.0.0.1:80" {
  name = "web",
  check = check.tcp {},
  real_server "192.168.0.1:80" { name = "web1" },
  real_server "192.168.0.2:80" { name = "web2" },
  real_server "192.168.0.3:80" { name = "web3", check = check.tcp { except = backup } },
}

virtual_server "10.0.0.2:80" {
  name = "found",
  servers_from = source.lua { every = "5s", function()
    return { { addr = "192.168.1.1:80", name = "found1" }, { addr = "192.168.1.2:80", name = "found2" } }
  end },
}

virtual_server "10.0.0.3:80" {
  name = "shift",
  real_server "192.168.2.1:80" { name = "day" },
  real_server "192.168.2.2:80" { name = "night" },
  policy = function(vs) return { vs.servers[backup.active and 2 or 1] } end,
}

on("down", remedy { except = backup, max = 1, function() call "repair" end })
notify.call { except = backup, function() call "notify" end }
