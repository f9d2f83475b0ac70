local function node(n, ready, more)
  return {
    metadata = { name = "node" .. n, deletionTimestamp = more == "deleted" and "2026-01-01T00:00:00Z" or nil },
    spec = { taints = { { key = more or "dedicated", effect = "NoSchedule" } } },
    status = {
      addresses = { { type = "InternalIP", address = "192.168.0." .. n } },
      conditions = { { type = "Ready", status = ready } },
    },
  }
end

local function lists(t, server, ...)
  t:answer("http.get", { url = server }, { json = { metadata = { resourceVersion = "1" }, items = { ... } } })
end

local function silent_watches(t) t:answer("http.get", { url = "watch=true" }, { body = "", after = "9s" }) end

for ready, logged in pairs { True = "", Unknown = "lists its agent as failing" } do
  test("doomed Nodes get no clients while the other is ready: " .. ready, function(t)
    lists(t, "", node(1, ready), node(2, "True", "ToBeDeletedByClusterAutoscaler"), node(3, "True", "deleted"))
    silent_watches(t)
    t:load "nodes.lua"
    t:wait "5s"
    t:expect("web", { "192.168.0.1:80" })
    if logged ~= "" then t:expect_logged(logged) end
  end)
end

for name, answer in pairs { fails = { status = 500 }, hangs = "hangs" } do
  test("an API server without etcd is left if its list " .. name, function(t)
    lists(t, "", node(1, "True"))
    silent_watches(t)
    t:load "nodes.lua"
    t:wait "5s"
    t:answer("http.get", { url = "192.0.2.1" }, answer)
    lists(t, "192.0.2.2", node(2, "True"))
    silent_watches(t)
    t:wait "20s"
    t:expect("web", { "192.168.0.2:80" })
  end)
end
