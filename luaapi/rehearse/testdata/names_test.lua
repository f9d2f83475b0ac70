for _, name in ipairs { "shop1", "blog1" } do
  test("a server with two names is known as " .. name, function(t)
    t:load "names.lua"

    t:server(name):refuses()
    t:wait "30s"

    local state = t:server("192.168.0.1:80").state
    assert(state == "down", "got " .. state .. ", want down")
  end)
end
