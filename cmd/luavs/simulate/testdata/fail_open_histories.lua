-- This policy has a virtual server for each pair of lives in fail_open_histories_test.lua. Servers with the same life
-- share an address, and so a check, which keeps the simulation quick.

local lives = tonumber(env.get "LIVES")
local sorry_server = env.get("SORRY", "")

isolation(false) -- Most servers fail at the same moment, but the virtual servers stand for separate sites.

for first = 1, lives do
  for second = first, lives do
    virtual_server(("10.0.%d.%d:80"):format(first, second)) {
      fail_open = true,
      check = check.http { every = "2s", timeout = "5s" },
      policy = sorry_server ~= "" and policy.standard { sorry_server = sorry_server } or nil,
      real_server(("192.168.1.%d:80"):format(first)),
      real_server(("192.168.2.%d:80"):format(second)),
    }
  end
end

-- This reads all rotations in one step, whereas each t:expect would read the status of every virtual server.
every("24h", { name = "record" }, function()
  local rotations = {}
  for _, service in ipairs(ipvs.services()) do
    local rotation = {}
    for _, destination in ipairs(service.dests) do
      if destination.weight > 0 then rotation[#rotation + 1] = tostring(destination) end
    end
    rotations[tostring(service)] = rotation
  end
  store.set("rotations", rotations)
end)
