local function call(what) http.get("http://192.0.2.1/" .. what) end

local web = virtual_server "10.0.0.1:80" {
  name = "web",
  check = check.tcp { every = "2s" },
  real_server "192.168.0.1:80" { name = "web1" },
  real_server "192.168.0.2:80" { name = "web2" },
  policy = policy.standard { quorum = 2, sorry_server = "192.168.0.9:80" },
  on = {
    down = remedy { name = "restart", function() call "restart" end },
    quorum_lost = remedy { name = "rebuild", function() call "rebuild" end },
  },
}

virtual_server "10.0.0.2:80" {
  name = "db",
  check = check.tcp { every = "2s", rise = 1 },
  real_server "192.168.1.1:80" { name = "db1" },
  real_server "192.168.1.2:80" { name = "db2" },
  policy = policy.primary { roles = false },
}

-- This function stands aside itself, and has to learn of the reopening before any server is in rotation.
virtual_server "10.0.0.3:80" {
  name = "shop",
  check = check.tcp { every = "2s" },
  real_server "192.168.2.1:80" { name = "shop1" },
  policy = function(vs) return vs.closed and { "192.168.0.9:80" } or vs:up() end,
}

monitor "outside" { check = check.tcp {}, real_server "192.168.3.1:80" { name = "front" } }

window { name = "night", cron = "0 4 * * *", duration = "5m", services = "web", close = true }

every("5s", function()
  if store.get "wanted" == "closed" then must(web:close "migration") end
  if store.get "wanted" == "open" then print("reopen:", web:reopen()) end
end)

vrrp "pair" { interface = "eth0", id = 51, addresses = "10.0.0.1", fit = function() return web.closed or web.has_quorum end }
on("unfit", function() call "unfit" end)
notify.call { services = "*", min_severity = "critical", function(m)
  if m.kind ~= "note" then call("page/" .. m.kind) end
end }
