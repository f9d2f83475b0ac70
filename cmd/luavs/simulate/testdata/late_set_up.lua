-- On a busy director, other events can overtake the handlers of "start" and "reload". Here they always do.
local register = on
function _G.on(event, handler)
  if event ~= "start" and event ~= "reload" then return register(event, handler) end
  return register(event, function(ev)
    sleep "30s"
    handler(ev)
  end)
end

local scripts = require "keepalived.scripts"

vrrp "web" { interface = "eth0", id = 51, addresses = "10.0.0.1" }
scripts.instance "web" { notify_master = "/bin/promote" }

-- A reload cancels this handler, so LuaVS repeats the event.
on("master", function() sleep "1h" end)
