-- web1 is mostly idle, web2 is saturated, and web3 has no data.
local function start(t)
  t:answer("http.get", { url = "/api/v1/query" }, { json = { status = "success", data = { resultType = "vector", result = {
    { metric = { instance = "192.168.0.1:9100" }, value = { 0, "0.83" } },
    { metric = { instance = "192.168.0.2:9100" }, value = { 0, "0" } },
  } } } })
  t:load "policy.lua"
  t:expect("web", { web1 = 80, web2 = 10, web3 = 50 }, { within = "1m" })
  t:never_empty "web"
end

test("weights survive a restart and a reboot without Prometheus, and then return to their defaults", function(t)
  start(t)
  t:answer("http.get", {}, "refuses")
  t:restart()
  t:wait "30s"
  t:expect("web", { web1 = 80, web2 = 10, web3 = 50 })
  t:reboot()
  t:wait "30s"
  t:expect("web", { web1 = 80, web2 = 10, web3 = 50 })
  t:wait "5m"
  t:expect("web", { web1 = 50, web2 = 50, web3 = 50 })
  t:expect_error "refused"
end)

test("servers leave and return while Prometheus hangs", function(t)
  start(t)
  t:answer("http.get", {}, "hangs")
  t:wait "30s"
  t:server("web1"):refuses()
  t:expect("web", { "web2", "web3" }, { within = "10s" })
  t:server("web1"):recovers()
  t:expect("web", { "web1", "web2", "web3" }, { within = "10s" })
  t:expect_error "within 5s"
end)

test("a partial result changes no weight", function(t)
  start(t)
  t:answer("http.get", {}, { json = { status = "success", warnings = { "no store" }, data = { resultType = "vector", result = {
    { metric = { instance = "192.168.0.1:9100" }, value = { 0, "0.2" } },
  } } } })
  t:wait "1m"
  t:expect("web", { web1 = 80, web2 = 10, web3 = 50 })
  t:expect_error "no store"
end)
