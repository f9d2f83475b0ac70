local web = virtual_server "10.0.0.1:80" {
  name = "web", check = check.tcp {},
  real_server "192.168.0.1:80" { name = "web1" },
  real_server "192.168.0.2:80" { name = "web2" },
}

vrrp "web" { interface = "eth0", id = 51, peers = { "10.0.0.2", "10.0.0.3" }, addresses = { "10.0.0.1" } }

share { peers = { "192.168.0.252", "192.168.0.253" }, secret_file = "/etc/luavs/pair.secret" }

local function manual(name, options, f)
  options.name, options.once = name, false
  cron("0 0 29 2 *", options, f)
end

manual("count", { timeout = "10s" }, function() exec.run { "report", "active=" .. web:find("web1").active_connections } end)
manual("long", {}, function() sleep "40s"; exec.run { "finished" } end)
manual("drain", {}, function() web:find("web1"):drain { wait = true }; exec.run { "drained" } end)

cron("0 3 * * *", { name = "roll" }, roll { service = web, timeout = "2m", function(rs) exec.run { "update", rs.name } end })

-- more
