local ALL = { "web1", "web2" }

local function hang_with(t, probe)
  t:answer("exec.run", {}, { code = 0 })
  t:answer("http.get", {}, { status = 200 })
  t:load "killed_program.lua"
  t:edit("probes.run", ("probes[%q]"):format(probe))
  t:wait "20s"
  t:expect("web", ALL)

  t:answer("exec.run", {}, "hangs")
  t:answer("http.get", {}, "hangs")
  for _, name in ipairs(ALL) do t:server(name):hangs() end
  t:wait "45s"
end

for _, probe in ipairs { "run", "shell", "caught", "default_timeout", "fallback_program" } do
  test("a program that is killed at its timeout takes the servers down: " .. probe, function(t)
    hang_with(t, probe)
    t:expect("web", {})
    t:expect_no_problem "isolated"
    t:expect_logged 'cause="timeout"'
  end)
end

for _, probe in ipairs { "fallback_request", "earlier_request", "returned_cause", "check_timeout", "check_exec" } do
  test("any other timeout counts towards isolation: " .. probe, function(t)
    hang_with(t, probe)
    t:expect("web", ALL)
    t:expect_problem "isolated"
  end)
end
