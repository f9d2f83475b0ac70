test("each service gets a virtual server, and a wrong tag blocks no other", function(t)
  t:source("consul shop", { "192.168.0.1:80" })
  t:source("consul blog", { "192.168.0.2:80" })
  t:load "policy.lua"
  t:follow("sites", { shop = { "203.0.113.10:80" }, blog = { "203.0.113.11:80" }, stray = { "10.0.0.1:22" } })
  t:wait "5s"
  t:expect("shop", { "192.168.0.1:80" })
  t:expect("blog", { "192.168.0.2:80" })
  t:expect_logged "outside the networks"
end)

test("the sites survive a restart and a reboot without Consul", function(t)
  t:source("consul shop", { "192.168.0.1:80" })
  t:load "policy.lua"
  t:follow("sites", { shop = { "203.0.113.10:80" } })
  t:wait "5s"
  t:source("consul shop", nil, "connection refused")
  t:restart "1m"
  t:wait "1m"
  t:expect("shop", { "192.168.0.1:80" })
  t:reboot "1m"
  t:wait "1m"
  t:expect("shop", { "192.168.0.1:80" })
end)
