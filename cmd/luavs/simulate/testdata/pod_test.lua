local function slice(name, version, address)
  return {
    metadata = { name = name, resourceVersion = version }, addressType = "IPv4", ports = { { port = 8080 } },
    endpoints = address and { { addresses = { address }, conditions = json.null } } or json.null,
  }
end

local function list(...) return { body = json.encode { metadata = { resourceVersion = "1" }, items = { ... } } } end

local function events(...)
  local lines = {}
  for i, event in ipairs { ... } do lines[i] = json.encode { type = event[1], object = event[2] } end
  return { body = table.concat(lines, "\n") }
end

local function in_pod(t)
  t:env("KUBERNETES_SERVICE_HOST", "2001:db8::1")
  t:env("KUBERNETES_SERVICE_PORT", "443")
  t:file("/var/run/secrets/kubernetes.io/serviceaccount/token", "s3cr3t\n")
  t:answer("http.get", {
    url = "https://[2001:db8::1]:443/apis/discovery.k8s.io/v1/namespaces/shop/endpointslices?",
    headers = { authorization = "Bearer s3cr3t" },
  }, list(slice("a", "1", "10.244.0.1"), slice("b", "1", "10.244.0.2"), slice("c", "1", nil)))
  t:answer("http.get", { url = "watch=true" }, { body = "" })
end

test("a pod uses its account, and a watch resumes from its bookmark", function(t)
  in_pod(t)
  t:answer("http.get", { url = "resourceVersion=1&" },
    events({ "DELETED", slice("a", "2", "10.244.0.1") }, { "BOOKMARK", { metadata = { resourceVersion = "9" } } }))
  t:answer("http.get", { url = "resourceVersion=9&" }, events { "ADDED", slice("d", "10", "10.244.0.4") })
  t:load "pod.lua"
  t:wait "10s"
  t:expect("web", { "10.244.0.2:8080", "10.244.0.4:8080" })
end)

test("a pod that is not ready has failed, and a terminating one serves while it is the last", function(t)
  local pods = slice("a", "1")
  pods.endpoints = {
    { addresses = { "10.244.0.1" }, conditions = { ready = false, serving = false, terminating = false } },
    { addresses = { "10.244.0.2" }, conditions = { ready = false, serving = true, terminating = true } },
    { addresses = { "10.244.0.3" }, conditions = { ready = false, serving = false, terminating = true } },
  }
  in_pod(t)
  t:answer("http.get", { url = "limit=" }, list(pods))
  t:load "pod.lua"
  t:wait "10s"
  t:expect("web", { "10.244.0.2:8080" })
  t:expect_problem("server-down", "10.244.0.1")
  t:expect_no_problem("server-down", "10.244.0.3")
end)

for name, case in pairs {
  ["an expired version"] = { answer = events { "ERROR", { code = 410 } }, within = "11s" },
  ["a silent watch"] = { answer = { body = "" }, within = "5m" },
} do
  test(name .. " leads to a new list", function(t)
    in_pod(t)
    t:load "pod.lua"
    t:wait "10s"
    t:expect("web", { "10.244.0.1:8080", "10.244.0.2:8080" })
    t:answer("http.get", { url = "limit=" }, list(slice("a", "1", "10.244.0.3")))
    t:answer("http.get", { url = "watch=true" }, case.answer)
    t:wait(case.within)
    t:expect("web", { "10.244.0.3:8080" })
  end)
end
