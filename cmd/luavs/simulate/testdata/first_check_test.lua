test("healthy servers get clients at once", function(t)
  t:load "first_check.lua"
  t:expect("web", { "a", "b", "c" }, { within = "200ms" })
end)

test("a server that is broken right after the start gets no clients", function(t)
  t:load "first_check.lua"
  t:server("a"):refuses()
  t:expect("web", { "b", "c" }, { within = "200ms" })
  t:wait "3s"
  t:expect("web", { "b", "c" }, { within = "1ms" })
end)

test("servers that start a little late do not wait for their second check", function(t)
  t:load "first_check.lua"
  for _, name in ipairs { "a", "b", "c" } do t:server(name):refuses() end
  t:wait "150ms"
  for _, name in ipairs { "a", "b", "c" } do t:server(name):recovers() end
  t:expect("web", { "a", "b", "c" }, { within = "2s" })
end)

test("a program gets no early run, which might be cut short", function(t)
  t:load "first_check.lua"
  t:edit('check.tcp { every = "1m" }', 'check.exec { "probe", every = "1m" }')
  t:wait "5s"
  t:reboot()
  t:wait "150ms"
  assert(not pcall(t.expect, t, "web", { "a", "b", "c" }, { within = "1ms" }))
end)
