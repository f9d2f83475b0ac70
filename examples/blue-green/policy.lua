-- A blue-green deployment. Only the active group receives traffic, but LuaVS checks
-- both, so you know that the standby group is healthy before you switch. To switch,
-- change the value below and save the file. Connections to the old group then have
-- 30 seconds to finish, also after a rollback. Setting drain gives downloads longer,
-- but keep-alive clients can then stay on a failed server for that time too.

local active = "blue"

local blue  = { "192.168.0.1:80", "192.168.0.2:80" }
local green = { "192.168.0.3:80", "192.168.0.4:80" }

local service = {
  name      = "shop",
  scheduler = "wlc",
  check     = check.http { path = "/healthz" },
  policy    = policy.blue_green {
    blue = blue, green = green, active = active,
    minimum_up   = 2,                    -- switch only when both servers are up
    fall_back    = true,                 -- roll back if they fail
    sorry_server = "192.168.0.9:80",
  },
}
for _, group in ipairs { blue, green } do
  for _, addr in ipairs(group) do service[#service + 1] = real_server(addr) {} end
end

virtual_server "10.0.0.1:80" (service)
