test("the load is stored", function(t)
  t:answer("http.get", { url = "/load" }, { json = { load = 3 } })
  t:load "error_page.lua"
  t:wait "2m"
  assert(t:stored("load") == 3)
end)
