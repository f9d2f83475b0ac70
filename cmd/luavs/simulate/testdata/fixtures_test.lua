local function start(t)
  t:file("farm.yaml", "- 192.168.0.1:80\n- 192.168.0.2:80")
  t:load "fixtures.lua"
  t:expect("web", { "web1", "web2" }, { within = "5s" })
end

test("a changed data file reloads the policy and survives a restart", function(t)
  start(t)
  t:file("farm.yaml", "- 192.168.0.3:80")
  t:expect("web", { "192.168.0.3:80" }, { within = "5s" })
  t:restart()
  t:expect("web", { "192.168.0.3:80" })
  assert(not pcall(t.file, t, "farm.yaml", nil), "the policy loads without its data")
end)

test("the store is seeded before the policy loads", function(t)
  t:store("release", { name = "v2" })
  start(t)
  t:expect_logged 'release="v2"'
  t:store("release", nil)
  t:reload()
  t:expect_logged 'release="none"'
end)

test("rates reach servers and services", function(t)
  start(t)
  t:server("web1"):stats { connection_rate = 40 }
  t:server("web2"):stats { connection_rate = 7 }
  t:server("192.168.0.2"):stats { connection_rate = 2 }
  t:wait "15s"
  t:expect("web", { web1 = 41, web2 = 3 })
  t:expect_logged 'rate="42"'
end)

test("mocks match headers and respond with JSON", function(t)
  t:answer("http.get", { headers = { AUTHORIZATION = "s3cret" } }, function(call)
    return { json = { call.headers.authorization, json.null, json.array {} } }
  end)
  start(t)
  t:wait "10s"
  t:store("token", "s3cret")
  t:wait "10s"
  t:expect_logged 'application/json ["Bearer s3cret",null,[]]'
  t:expect_called("http.get", { headers = { Authorization = "Bearer s3cret", Host = "inner" } }, 1)
  t:expect_called("http.get", { headers = { Cookie = "" } }, 0)
end)

test("a file that does not exist can be deleted", function(t)
  t:file("/etc/luavs/maintenance/web1", nil)
  start(t)
end)
