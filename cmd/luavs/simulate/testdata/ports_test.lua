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

for _, name in ipairs { "web1", "192.168.0.1" } do
  test("a report for " .. name .. " leaves each of its ports as it is", function(t)
    start(t)
    t:server("192.168.0.1:80"):refuses()

    t:server(name):reports("pass")
    t:wait "30s"

    t:expect("http", {})
    t:expect("https", { "web1" })
    t:expect("https", {}, { within = "1m" }) -- no further report comes
  end)
end

test("a server that has recovered does not hide a failure behind a shared health port", function(t)
  start(t)
  t:server("shop1"):dies()
  t:server("shop1"):recovers()

  t:server("blog1"):dies()

  t:expect("blog", {}, { within = "30s" })
end)
