test("servers come from DNS and from the file, and stay while DNS fails", function(t)
  t:source("dns", { "192.168.0.2:80" })
  t:file("/etc/luavs/spare.yaml", "[]")
  t:load "policy.lua"
  t:wait "5s"
  t:expect("shop", { "always-there", "192.168.0.2:80" })
  t:source("dns", nil, "no answer")
  t:file("/etc/luavs/spare.yaml", "- 192.168.0.3")
  t:wait "5m"
  t:expect("shop", { "always-there", "192.168.0.2:80", "192.168.0.3:80" })
end)

test("the last pod leaves with its record", function(t)
  t:source("dns", { "192.168.0.2:80" })
  t:file("/etc/luavs/spare.yaml", "[]")
  t:load "policy.lua"
  t:expect("shop", { "always-there", "192.168.0.2:80" }, { within = "5s" })
  t:source("dns", {})
  t:expect("shop", { "always-there" }, { within = "2m" })
end)
