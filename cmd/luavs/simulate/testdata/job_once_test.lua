test("the master runs it", function(t)
  t:clock "2026-01-05 02:59"
  t:load "job_once.lua"
  t:wait "59s"
  t:expect("web", { "web1" })
  t:wait "2s"
  t:expect("web", {})
end)

test("a test can run it", function(t)
  t:load "job_once.lua"
  t:wait "5s" -- for the election
  t:run "backup"
  t:expect("web", {})
end)

test("with share, a restart catches up", function(t)
  t:clock "2026-01-05 02:59"
  t:load "job_once.lua"
  t:restart "10m"
  t:wait "30s"
  t:expect("web", {})
end)
