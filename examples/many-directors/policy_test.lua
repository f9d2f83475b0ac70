test("a server that hangs is taken out, and its restart is requested", function(t)
  t:answer("http.post", { url = "ops.example.org" })
  t:load "policy.lua"
  t:wait "5s"
  t:server("192.168.0.2:80"):hangs()
  t:wait "30s"
  t:expect("web", { "192.168.0.1:80", "192.168.0.3:80" })
  t:expect_called("http.post", { body = "192.168.0.2" }, 1)
end)

test("a restart that the API rejects is reported", function(t)
  t:answer("http.post", { url = "ops.example.org" }, { status = 500 })
  t:load "policy.lua"
  t:wait "5s"
  t:server("192.168.0.2:80"):hangs()
  t:wait "30s"
  t:expect_error "status 500"
end)
