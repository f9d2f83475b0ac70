-- An editor must warn of the lines that end with the word wrong, and of no other.
virtual_server "10.0.0.1:80" {
  schedular = "wrr", -- wrong
  scheduler = 7, -- wrong
  check = check.http { pth = "/healthz", every = "2s" }, -- wrong
  servers_from = source.dns { name = "web.example.org", typ = "SRV" }, -- wrong
  real_server "192.168.0.1:80" { wieght = 1 }, -- wrong
  real_server "192.168.0.2:80" { weight = "much" }, -- wrong
  real_server "192.168.0.3:80",
  policy = policy.standard { sorry = "192.168.0.9:80" }, -- wrong
}

virtual_server "10.0.0.2:80" {
  check = {
    check.exec { "/bin/true", every = "5s", port = 80 }, -- wrong
    check.dns { name = "example.org", via = "service" }, -- wrong
  },
}

virtual_server "10.0.0.2:81" {
  check = { check.tcp { port = 81 }, check.redis { passwd = "x" } }, -- wrong
  real_server "192.168.0.1:80", real_server "192.168.0.2:80" { weight = 3 },
  policy = function(vs) return vs:upp() end, -- wrong
}

on("down", function(ev) print(ev.sever.name) end) -- wrong
on("down", function(ev) print(ev.server.wieght) end) -- wrong
on("dwn", function(ev) print(ev.reason) end) -- wrong

every("1m", function()
  for i = 1, 3 do
    if i == 2 then goto continue end
    print(i)
    ::continue::
  end
  local res = http.get("http://192.0.2.1/", { timout = "1s" }) -- wrong
  print(url.parse("http://192.0.2.1/").host, os.date("%H"), unpack { 1, 2 })
  os.execute("reboot") -- wrong
  print(weight, retry) -- wrong
  print(res and res.status or htp) -- wrong
end)
