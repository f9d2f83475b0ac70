local function start(t)
  t:load "left_closed.lua"
  t:wait "1m"
end

local function restart_during(t, begin)
  start(t)
  begin()
  t:wait "2m"
  t:expect_no_problem "server-left-out"
  t:restart "5s"
  t:wait "2m"
  t:expect("web", {})
end

test("a site that an interrupted job has closed is reported until it is reopened", function(t)
  restart_during(t, function() t:run("migrate", { wait = false }) end)
  t:expect_problem("server-left-out", "left closed: job migrate did not finish")
  t:reopen "web"
  t:wait "1m"
  t:expect_no_problem "server-left-out"
end)

test("so is one that an interrupted handler has closed", function(t)
  t:store("handles", true)
  restart_during(t, function() t:server("web1"):drain "work" end)
  t:expect_problem("server-left-out", "left closed")
end)

test("the warning of a failed job lasts until a later run ends normally", function(t)
  t:store("fails", true)
  start(t)
  t:run("migrate", { wait = false })
  t:wait "11m"
  t:expect_error "disk full"
  t:expect_problem("server-left-out", "disk full")
  t:store("fails", false)
  t:store("stays closed", true)
  t:run("migrate", { wait = false })
  t:wait "5m"
  t:expect_problem("server-left-out", "disk full")
  t:wait "6m"
  t:expect("web", {})
  t:expect_no_problem "server-left-out"
end)

test("a job may end with the site closed", function(t)
  t:store("stays closed", true)
  restart_during(t, function() t:run "migrate" end)
  t:expect_no_problem()
end)

test("a closure with a duration needs no warning", function(t)
  restart_during(t, function() t:run("timed", { wait = false }) end)
  t:expect_no_problem "server-left-out"
end)

test("the interruption of a remedy does not reopen the site", function(t)
  restart_during(t, function() t:server("web1"):refuses() end)
  t:expect_no_problem "server-left-out"
end)
