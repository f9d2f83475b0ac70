test("each kind of check judges the answer by its own settings", function(t)
  t:load "calls.lua"
  t:wait "5s"
  for name, answers in pairs {
    redis = { { text = "-LOADING\r\n" }, { text = "+PONG\r\n" } },
    dns = { { records = { "192.0.2.2" } }, { records = { "192.0.2.1" } } },
    grpc = { { text = "NOT_SERVING" }, { text = "SERVING" } },
    udp = { { text = "no" }, { text = "pong" } },
    tls = { { expires = 0 }, { text = "* OK", expires = "1d" } },
    exec = { { code = 2 }, { code = 0 } },
    mysql = { { after = "4s" }, { after = "500ms" } },
    lua = { { body = '{"ready": false}' }, { body = '{"ready": true}' } },
  } do
    assert(t:server(name).state == "up", name)
    for i, want in ipairs { "down", "up" } do
      t:server(name):answers(answers[i])
      t:wait "10s"
      assert(t:server(name).state == want, name .. " is not " .. want)
    end
  end
end)

for _, how in ipairs { "hangs", "refuses", "dies" } do
  test("which checks pass if a server " .. how, function(t)
    t:load "calls.lua"
    t:wait "5s"
    for i = 1, 9 do
      local server = t:server("192.168.0." .. i)
      server[how](server)
    end
    t:wait "20s"
    t:expect("all", how == "dies" and {} or { "icmp" })
  end)
end

test("modules get the answers of the test", function(t)
  t:clock("2026-06-07 03:59", "Europe/Berlin")
  t:env("SITE", "north")
  t:load "calls.lua"
  t:wait "5s"
  t:file("/etc/luavs/go", "first")
  t:wait "5s"
  t:expect_error 'the test has no t:answer for tcp.connect addr="db.example.org:99"'

  t:answer("tcp.connect", { addr = ":99" }, { text = "hello\n" })
  t:answer("tcp.send", {}, function(call) return { text = call.data:sub(1, 3):upper(), after = "1s" } end)
  t:answer("udp.connect", {}, { text = "pong" })
  t:answer("dns.lookup", { type = "SRV" }, { records = { "0 1 8080 a.example.org" } })
  t:answer("tls.inspect", {}, { expires = "3d" })
  t:answer("exec.run", { command = "uptime" }, { code = 7 })
  t:file("/etc/luavs/go", "second")
  t:wait "5s"
  t:expect_logged "north second hello WHO pong 8080 1 3 7 03:59"
end)

test("the table is restored once the kernel accepts it, and a drain survives a restart", function(t)
  t:load "notify.lua"
  t:wait "5s"
  t:kernel_rejects()
  t:ipvsadm "-d -t 10.0.0.1:80 -r 192.168.0.1:80"
  t:wait "20s"
  t:expect("shop", { "web2" })
  t:kernel_rejects(false)
  t:expect("shop", { "web1", "web2" }, { within = "5s" })
  t:server("web2"):drain()
  t:restart "1m"
  t:wait "1m"
  t:expect("shop", { "web1" })
  t:expect_called("notify.mail", { subject = "shop differs in the kernel", text = "drift shop: " }, 1)
end)
