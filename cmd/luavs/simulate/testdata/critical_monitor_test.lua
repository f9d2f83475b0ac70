local function outage(receiver) return { url = receiver, body = "front in shop down (192.168.0.1:80, since" } end

local function start(t)
  t:load "critical_monitor.lua"
  t:wait "2m"
end

test("a failure pages once an edit makes it critical", function(t)
  start(t)
  t:edit("critical = true", "critical = false")
  t:server("front"):refuses()
  t:wait "2m"
  t:expect_called("http.post", { url = "pager" }, 0)
  t:edit("critical = false", "critical = true")
  t:wait "15s"
  t:expect_called("http.post", outage "pager", 1)
end)

test("the warning of flapping does not hide a critical failure", function(t)
  start(t)
  for _ = 1, 6 do
    t:server("front"):refuses()
    t:wait "1s"
    t:server("front"):recovers()
    t:wait "30s"
  end
  t:expect_problem "server-flapping"
  t:server("front"):refuses()
  t:wait "20s"
  t:expect_called("http.post", outage "pager", 1)
  t:expect_called("http.post", outage "all", 1)
end)
