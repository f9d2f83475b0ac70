local scripts = require "keepalived.scripts"

local slow = check.lua { every = "1m", timeout = "30s", function() sleep "20s"; return true end }
vrrp "web" { interface = "eth0", id = 51, addresses = "10.0.0.1", priority = 100, track = { { slow, name = "slow", weight = -20 } } }
scripts.instance "web" { notify_master = "/bin/promote" }

-- A reload cancels this handler, so LuaVS repeats the event.
on("master", function() print "heard master"; sleep "1h" end)
