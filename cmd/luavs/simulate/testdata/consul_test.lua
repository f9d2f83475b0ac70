local ONE, TWO, THREE = "192.168.0.1:80", "192.168.0.2:80", "192.168.0.3:80"

-- Returns an instance for which the named checks are critical.
local function instance(n, ...)
  local checks = json.array {}
  for i, id in ipairs { ... } do checks[i] = { CheckID = id, Status = "critical" } end
  return { Node = { Address = "192.168.0." .. n }, Service = { Port = 80 }, Checks = checks }
end

local function response(instances, headers)
  headers = headers or {}
  headers["X-Consul-Index"] = "7"
  return { json = json.array(instances), headers = headers }
end

local function lists(t, instances, headers)
  t:answer("http.get", {}, response(instances, headers))
  t:wait "15s"
end

local function start(t)
  t:answer("http.get", {}, response { instance(1), instance(2), instance(3) })
  t:load "consul.lua"
  t:wait "5s"
  t:never_empty "web"
end

test("failed agents take out their servers, unless none is left", function(t)
  start(t)
  lists(t, { instance(1, "serfHealth"), instance(2), instance(3) })
  t:expect("web", { TWO, THREE })
  lists(t, { instance(1, "serfHealth"), instance(2, "serfHealth", "_node_maintenance"), instance(3, "serfHealth", "service:web") })
  t:expect("web", { ONE })
  t:expect_logged "lists its agent as failing"
end)

test("a filtered list removes no server, even after a restart", function(t)
  start(t)
  lists(t, { instance(1), instance(2, "service:web") }, { ["X-Consul-Results-Filtered-By-ACLs"] = "true" })
  t:expect("web", { ONE, THREE })
  t:expect_logged "ACLs hide instances"
  t:restart()
  t:wait "15s"
  t:expect("web", { ONE, THREE })
  t:edit('service = "web"', 'service = "web", allow_filtered = true')
  t:wait "15s"
  t:expect("web", { ONE })
end)

test("a list that is filtered to nothing is not an empty one", function(t)
  start(t)
  t:edit('service = "web"', 'service = "web", allow_empty = true')
  lists(t, {}, { ["X-Consul-Results-Filtered-By-ACLs"] = "true" })
  t:expect("web", { ONE, TWO, THREE })
  t:expect_logged "ACLs hide instances"
end)

test("a list without a leader is a problem", function(t)
  start(t)
  lists(t, { instance(1) }, { ["X-Consul-KnownLeader"] = "false" })
  t:expect("web", { ONE })
  t:expect_logged "Consul has no leader"
end)

test("a response of the streaming backend is read again", function(t)
  start(t)
  lists(t, { instance(2) })
  t:answer("http.get", { url = "index=" }, response({ instance(1) }, { ["X-Consul-Query-Backend"] = "streaming" }))
  t:wait "15s"
  t:expect("web", { TWO })
end)

test("the limit of connections is named", function(t)
  start(t)
  t:answer("http.get", {}, { status = 429 })
  t:wait "5s"
  t:expect_logged "http_max_conns_per_client"
end)

test("a remedy relies on Consul if there is no other check", function(t)
  t:answer("http.get", {}, response { instance(1), instance(2) })
  t:answer("http.post", {})
  t:load "consul_remedy.lua"
  t:edit("check = check.tcp {},", "")
  t:wait "15s"
  lists(t, { instance(1), instance(2, "service:web") })
  t:expect_called("http.post", { url = "http://repair.example.org/192.168.0.2" }, 1)
end)

test("a remedy repairs a critical instance, but not one in maintenance", function(t)
  t:answer("http.get", {}, response { instance(1), instance(2), instance(3) })
  t:answer("http.post", {})
  t:load "consul_remedy.lua"
  t:wait "15s"
  lists(t, { instance(1), instance(2, "service:web"), instance(3, "service:web", "_node_maintenance") })
  t:expect_called("http.post", {}, 0) -- its own check still passes
  t:server(TWO):refuses()
  t:server(THREE):refuses()
  t:wait "30s"
  t:expect_called("http.post", { url = "http://repair.example.org/192.168.0.2" }, 1)
  t:expect_called("http.post", { url = "http://repair.example.org/192.168.0.3" }, 0)
end)

for name, case in pairs {
  ["an empty list"] = { headers = {}, want = { TWO, THREE } },
  ["a filtered list"] = { headers = { ["X-Consul-Results-Filtered-By-ACLs"] = "true" }, want = { ONE, TWO, THREE } },
  ["a list without a leader"] = { headers = { ["X-Consul-KnownLeader"] = "false" }, want = { ONE, TWO, THREE } },
} do
  test("who gets clients after a server has died and returned during " .. name, function(t)
    start(t)
    t:edit("drain = 0,", "drain = 0, check = check.tcp {},")
    lists(t, {}, case.headers)
    t:server(ONE):refuses()
    t:wait "30s"
    t:server(ONE):recovers()
    t:wait "1m"
    t:expect("web", case.want)
  end)
end

test("servers that restart during an empty list stay down, until they are listed", function(t)
  start(t)
  t:edit("drain = 0,", "drain = 0, check = check.tcp {},")
  lists(t, {})
  for _, addr in ipairs { ONE, TWO } do t:server(addr):refuses() end
  t:wait "30s"
  for _, addr in ipairs { ONE, TWO } do t:server(addr):recovers() end
  t:wait "1m"
  t:expect("web", { THREE })
  lists(t, { instance(1), instance(2), instance(3) })
  t:wait "10s"
  t:expect("web", { ONE, TWO, THREE })
end)

test("a server that dies during an empty list raises removed only if a valid list lacks it", function(t)
  start(t)
  t:answer("http.post", {})
  t:edit("drain = 0,", [[drain = 0, check = check.tcp {},
    on = { removed = function(ev) must(http.post("http://destroy.example.org/" .. ev.server.ip)) end },]])
  lists(t, {})
  t:server(ONE):refuses()
  t:server(TWO):refuses()
  t:wait "30s"
  t:expect_called("http.post", {}, 0)
  lists(t, { instance(2), instance(3) })
  t:expect_called("http.post", { url = "192.168.0.1" }, 1)
  t:expect_called("http.post", { url = "192.168.0.2" }, 0)
end)
