test("a restart catches up once", function(t)
  t:load "jobs.lua"
  t:restart "27h30m"
  t:wait "1m"
  t:expect("web", {})
  t:restart()
  t:wait "1m"
  t:expect("web", {})
end)

test("an older run is not made up", function(t)
  t:load "jobs.lua"
  t:restart "4h1m"
  t:wait "1m"
  t:expect("web", { "web1" })
end)

test("tests have no jitter", function(t)
  t:clock "2026-01-05 02:59"
  t:load "jobs.lua"
  t:wait "61s"
  t:expect("web", {})
end)
