local function start(t)
  t:load "ports.lua"
  t:wait "5s"
end

test("a name selects all its ports, although one of them has another name too", function(t)
  start(t)

  t:server("web1"):dies()
  t:wait "30s"

  t:expect("http", {})
  t:expect("https", {})
end)
