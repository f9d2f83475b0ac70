local docker = { socket = "/run/docker.sock" }
local list = { socket = "/run/docker.sock", url = "/containers/json" }

local function container(name, ip)
  return { Id = name, Names = { "/" .. name }, State = "running", NetworkSettings = { Networks = { bridge = { IPAddress = ip } } } }
end

test("an outage of Docker removes no server", function(t)
  t:answer("http.get", { socket = "/run/docker.sock", url = "/events" }, { body = "" })
  t:answer("http.get", list, { json = { container("web1", "172.17.0.2"), container("web2", "172.17.0.3") } })
  t:load "policy.lua"
  t:expect("web", { "web1", "web2" }, { within = "30s" })

  local outage = t:answer("http.get", docker, "refuses")
  t:wait "10m"
  t:expect("web", { "web1", "web2" })
  t:expect_problem("source-failed", "connection refused")

  outage:cancel()
  t:answer("http.get", list, { json = { container("web2", "172.17.0.3") } })
  t:expect("web", { "web2" }, { within = "30s" })
end)

test("the address of the last container gets no clients once it is free", function(t)
  t:answer("http.get", { socket = "/run/docker.sock", url = "/events" }, { body = "" })
  t:answer("http.get", list, { json = { container("web1", "172.17.0.2") } })
  t:load "policy.lua"
  t:expect("web", { "web1" }, { within = "30s" })

  t:answer("http.get", list, { body = "[]" })
  t:expect("web", {}, { within = "30s" })
end)
