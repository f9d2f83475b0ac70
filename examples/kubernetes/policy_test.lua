test("a terminating pod gets no new clients", function(t)
  t:source("kubernetes", { "10.244.0.5:8080", "10.244.1.7:8080" })
  t:load "policy.lua"
  t:wait "1m"
  t:expect("web", { "10.244.0.5:8080", "10.244.1.7:8080" })
  t:source("kubernetes", { { "10.244.0.5:8080", state = "drain" }, "10.244.1.7:8080" })
  t:wait "1s"
  t:expect("web", { "10.244.1.7:8080" })
end)

test("the second API server takes over from the first", function(t)
  local slice = {
    metadata = { name = "web-1" }, addressType = "IPv4",
    ports = { { name = "http", port = 8080 } }, endpoints = { { addresses = { "10.244.0.5" } } },
  }
  t:answer("http.get", { url = "192.168.0.11" }, { status = 503 })
  t:answer("http.get", { url = "192.168.0.12" }, { body = json.encode { metadata = { resourceVersion = "7" }, items = { slice } } })
  t:answer("http.get", { url = "watch=true" }, { body = "" })
  t:load "policy.lua"
  t:wait "1m"
  t:expect("web", { "10.244.0.5:8080" })
end)

test("the pods of a deleted Service get no clients", function(t)
  local slice = {
    metadata = { name = "web-1" }, addressType = "IPv4",
    ports = { { name = "http", port = 8080 } }, endpoints = { { addresses = { "10.244.0.5" } } },
  }
  t:answer("http.get", { url = "192.168.0.1" }, { body = json.encode { metadata = { resourceVersion = "7" }, items = { slice } } })
  t:answer("http.get", { url = "watch=true" }, { body = "" })
  t:load "policy.lua"
  t:expect("web", { "10.244.0.5:8080" }, { within = "1m" })
  slice.metadata.resourceVersion = "8"
  t:answer("http.get", { url = "watch=true" }, { body = json.encode { type = "DELETED", object = slice } .. "\n" })
  t:expect("web", {}, { within = "1m" })
end)

test("a wrong name of the Service is logged", function(t)
  t:answer("http.get", { url = "192.168.0.1" }, { body = '{ "metadata": { "resourceVersion": "7" }, "items": [] }' })
  t:answer("http.get", { url = "watch=true" }, { body = "" })
  t:load "policy.lua"
  t:wait "1m"
  t:expect_logged "there is no IPv4 EndpointSlice for default/web"
  t:expect_no_problem "source-failed" -- with allow_empty, the Service may be absent on purpose
end)
