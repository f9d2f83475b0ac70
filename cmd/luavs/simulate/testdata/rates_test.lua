test("a rate of connections does not delay weights under wrr", function(t)
  t:load "rates.lua"
  t:wait "10s"
  t:server("web1"):stats { connection_rate = 1 }
  t:wait "10s"
  for weight = 90, 92 do
    t:store("weight", weight)
    t:wait "2s"
    t:expect("web", { web1 = weight, web2 = weight })
  end
end)
