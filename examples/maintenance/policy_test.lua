test("a file and missing reports each remove a server, and an agent changes a weight", function(t)
  t:load "policy.lua"
  t:wait "5s"
  t:expect("www", { "web1", "web2", "web3" })
  t:file("/etc/luavs/maintenance/web1", "new disk")
  t:server("web2"):answers { text = "25%" }
  t:server("web3"):reports "pass" -- for the last time
  t:wait "31s"
  t:expect("www", { web2 = 25 })
end)

test("web2 is out during its window, even if LuaVS misses the start and the end", function(t)
  t:clock "2026-06-07 01:59"
  t:load "policy.lua"
  t:wait "5s"
  t:restart "5m"
  t:reload()
  t:expect("www", { "web1", "web3" }, { within = "15s" })
  t:reboot "5m"
  t:expect("www", { "web1", "web3" }, { within = "15s" })
  t:restart "2h"
  t:expect("www", { "web1", "web2", "web3" }, { within = "15s" })
end)
