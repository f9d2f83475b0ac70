
web = virtual_server "10.0.0.1:80" {
  drain = "1h",
  real_server "192.168.0.1:80" { name = "broken", check = check.tcp {} },
  real_server "192.168.0.1:81" { name = "closed", check = check.tcp {} },
  real_server "192.168.0.2:80" { name = "flaky", check = check.lua { function() return not store.get "is failing" end } },
}
on("drained", function(ev) store.set("rack of " .. ev.server.name, ev.server.tags.rack) end)
notify.call { services = "*", function(message)
  if store.get "is failing" then return false, "no response" end
  store.set("messages", (store.get "messages" or "") .. message.text)
end }
deleted = virtual_server "10.0.0.2:80" { real_server "192.168.0.8:80" }