local vip, inventory = "10.0.0.1:80", { url = "10.0.0.7/hosts" }

test("a failed poll keeps the last list", function(t)
  t:allow_raised_errors()
  t:answer("http.get", inventory, { json = { { ip = "192.168.0.1", name = "web1" } } })
  t:load "source.lua"
  t:expect(vip, { "web1" }, { within = "20s" })
  for _, failure in ipairs { "refuses", { status = 500 }, { body = "<html>" } } do
    t:answer("http.get", inventory, failure)
    t:wait "1m"
    t:expect(vip, { "web1" })
  end
  t:answer("http.get", inventory, { json = { { ip = "192.168.0.2", name = "web2" } } })
  t:expect(vip, { "web2" }, { within = "30s" })
end)
