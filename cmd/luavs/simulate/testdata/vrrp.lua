local web = virtual_server "10.0.0.1:80" { check = check.tcp {}, real_server "192.168.0.1:80", real_server "192.168.0.2:80" }
local function tell(ev) print(ev.vip.name .. " " .. ev.kind .. " as " .. ev.vip.state .. ": " .. ev.reason) end
local function both() return #web:up() == 2, "one is down" end

vrrp "web" { interface = "eth0", id = 51, addresses = "10.0.0.1", fit = both, on = { master = tell, unfit = tell } }
announce "203.0.113.10" { fit = both, on = { backup = tell } }
notify.mail { to = "ops@example.org" }
