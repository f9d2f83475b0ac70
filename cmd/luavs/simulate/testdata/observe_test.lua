local function start(t)
  t:load "observe.lua"
  t:wait "30s"
  return t:server("web1")
end

test("a server that fails clients gets weight 0 before it is down", function(t)
  local web1 = start(t)
  web1:dies()
  web1:fails_clients()
  t:expect("web", { web1 = 0, "web2" }, { within = "300ms" })
  assert(web1.suspect and web1.state == "up")
  t:expect_logged "suspect web1 true"
  web1:recovers()
  t:expect("web", { "web1", "web2" }, { within = "3s" })
  assert(not web1.suspect)
  t:expect_logged "trusted web1 false"
end)

test("traffic alone changes nothing", function(t)
  local web1 = start(t)
  web1:fails_clients()
  t:wait "300ms"
  t:expect("web", { "web1", "web2" })
end)

test("the probe finds a port that refuses, and a mail is sent once that lasts", function(t)
  local web1 = start(t)
  t:server("192.168.0.1:8080"):recovers()
  web1:refuses()
  web1:fails_clients()
  t:wait "55s"
  t:expect_called("notify.mail", {}, 0)
  t:wait "5m"
  t:expect("web", { web1 = 0, "web2" })
  assert(web1.suspect and web1.state == "up")
  t:expect_called("notify.mail", { subject = "web1 in web suspect for over a minute" }, 1)
end)

test("minimum_up holds", function(t)
  t:env("MINIMUM", "2")
  local web1 = start(t)
  web1:refuses()
  web1:fails_clients()
  t:wait "300ms"
  t:expect("web", { "web1", "web2" })
end)

for fields, is_suspect in pairs {
  [""] = true,
  ["observe = false,"] = false,
  ['persistence = "5m",'] = false,
  ['scheduler = "mh",'] = false,
  ['scheduler = "fo",'] = false,
} do
  test(("a server that refuses is suspect with { %s }: %s"):format(fields, tostring(is_suspect)), function(t)
    local web1 = start(t)
    t:edit("observe = true, check = check.http { port = 8080 },", fields .. " check = check.http {},")
    t:wait "10s"
    web1:refuses()
    t:wait "2500ms"
    assert(web1.state == "up" and web1.suspect == is_suspect)
  end)
end

test("by default, the clients' port gets no bare connections", function(t)
  local web1 = start(t)
  t:edit("observe = true,", "")
  t:server("192.168.0.1:8080"):recovers()
  web1:refuses()
  web1:fails_clients()
  t:wait "10s"
  assert(not web1.suspect)
end)
