local function repair_once(t)
  t:answer("http.post", {}, { status = 200 })
  t:load "saved_failure.lua"
  t:wait "1m"
  t:server("web1"):refuses()
  t:wait "1m"
  t:expect_called("http.post", {}, 1)
end

test("a server that has recovered while LuaVS was stopped is not repaired", function(t)
  repair_once(t)
  t:server("web1"):recovers()
  t:restart "6m"
  t:wait "2m"
  t:expect_called("http.post", {}, 1)
end)

test("a server that still fails is repaired soon after the restart", function(t)
  repair_once(t)
  t:restart "6m"
  t:wait "15s"
  t:expect_called("http.post", {}, 2)
end)
