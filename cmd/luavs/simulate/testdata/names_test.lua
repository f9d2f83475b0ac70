for _, name in ipairs { "shop1", "blog1" } do
  test("a server with two names is known as " .. name, function(t)
    t:load "names.lua"

    t:server(name):refuses()
    t:wait "30s"

    local state = t:server("192.168.0.1:80").state
    assert(state == "down", "got " .. state .. ", want down")
  end)
end

test("each name of an address has its own state", function(t)
  t:load "names.lua"
  t:wait "30s"

  t:server("blog1"):maintenance()

  local states = t:server("shop1").state .. " " .. t:server("blog1").state
  assert(states == "up maintenance", "got " .. states .. ", want up maintenance")
end)

test("a name that has moved leaves the other name of its old address alone", function(t)
  t:load "names.lua"
  t:edit('1:80" { name = "shop1"', '7:80" { name = "shop1"')
  t:wait "30s"

  t:server("shop1"):refuses()
  t:wait "30s"

  t:expect("10.0.0.2:80", { "blog1" })
end)
