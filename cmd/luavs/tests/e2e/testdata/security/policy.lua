-- The policy that promises.sh examines. Its checks and sources all lead to server.sh.
local server = "127.0.0.2:8080"

virtual_server "10.0.0.1:80" {
  name = "web",
  check = check.http { path = "/health?token=TopSecretToken", auth = { user = "probe", password = "TopSecretPassword" } },
  real_server(server) { name = "web1" },
}
virtual_server "10.0.0.2:80" { name = "other", real_server "127.0.0.4:8080" { name = "other1" } }
virtual_server "10.0.0.3:80" { name = "pushed", check = check.ttl { ttl = "1h" }, real_server "127.0.0.5:8080" { name = "pushed1" } }

for i, fault in ipairs { "redirect", "silent", "endless" } do
  virtual_server("10.0.1." .. i .. ":80") {
    name = "server-" .. fault,
    check = check.http { path = "/" .. fault, body = "ok", redirects = 3, every = "10s", timeout = "3s", fall = 1 },
    real_server(server),
  }
end
virtual_server "10.0.1.9:80" {
  name = "server-escape",
  check = check.lua { every = "10s", timeout = "5s", fall = 1, function(rs) return false, try(http.get("http://" .. rs.addr .. "/escape")).body end },
  real_server(server),
}

for i, list in ipairs { "list", "silent", "endless", "escape-list" } do
  virtual_server("10.0.2." .. i .. ":80") {
    name = "source-" .. list,
    servers_from = source.http { url = "http://" .. server .. "/" .. list, every = "10s", timeout = "5s" },
  }
end

every("1h", { name = "hourly" }, function() end)
