-- How long does a virtual server wait for the first reports to a check.ttl?

test("an outage before the first report gets the sorry server, and is a problem", function(t)
  t:load "first_reports.lua"
  t:wait "5s"
  t:expect("web", { "web1" })
  t:server("web1"):refuses()
  t:wait "30s"
  t:expect("web", { "192.168.0.9:80" })
  t:expect_problem "service-affected"
end)

test("a site whose servers have no health yet keeps waiting", function(t)
  t:load "first_reports.lua"
  t:edit(', initial = "up"', "")
  t:reboot()
  t:wait "5m"
  t:expect("web", {})
  t:server("web1"):reports "pass"
  t:wait "1s"
  t:expect("web", { "web1" })
end)
