virtual_server "10.0.0.1:80" {
  name = "shop", check = check.http {}, policy = policy.standard { sorry_server = "192.168.0.9:80" },
  real_server "192.168.0.1:80" { name = "web1" },
  real_server "192.168.0.2:80" { name = "web2" },
}

local rack = { check = check.tcp { every = "30s", fall = 1 } }
for port = 1, tonumber(env.get("RACK", "1")) do rack[port] = real_server("192.168.1.1:" .. port) end
monitor "rack" (rack)

local mail = notify.mail { to = "ops@example.org" }
on("drift", mail)
notify.slack { url = "https://chat.example.org/hook", services = "shop", resolved = false }
notify.call { function(message) print("called with a " .. message.kind) end }
