-- Sorry pages for a shop, its API and its former address. While all servers are down, LuaVS
-- responds to clients itself, so you do not need a separate sorry server.

local farm = { "192.168.0.1", "192.168.0.2" }

local function servers(port)
  local list = { check = check.http { path = "/healthz" } }
  for i, ip in ipairs(farm) do list[i] = real_server(ip .. ":" .. port) end
  return list
end

local shop = servers(80)
shop.sorry_page = "sorry.html" -- relative to this file, and reloaded when it changes
virtual_server "10.0.0.1:80" (shop)

local api = servers(8080)
api.sorry_page = "sorry.json"
virtual_server "10.0.0.1:8080" (api)

local old = servers(8081)
old.sorry_redirect = "https://status.example.org/"
virtual_server "10.0.0.2:80" (old)
