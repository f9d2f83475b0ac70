test("a reload does not repeat notify_master", function(t)
  t:answer("exec.run", {})
  t:load "notify_scripts.lua"
  t:wait "1m"
  t:expect_called("exec.run", { command = "/bin/promote" }, 1)
  t:reload()
  t:wait "1m"
  t:expect_called("exec.run", { command = "/bin/promote" }, 1)
  t:restart()
  t:wait "1m"
  t:expect_called("exec.run", { command = "/bin/promote" }, 2)
end)

test("notify_master does not wait for a slow check with a weight", function(t)
  t:answer("exec.run", {})
  t:load "notify_scripts.lua"
  t:wait "15s"
  t:expect_logged "heard master"
  t:expect_called("exec.run", { command = "/bin/promote" }, 1)
end)

test("late set-up neither delays nor repeats notify_master", function(t)
  t:answer("exec.run", {})
  t:load "late_set_up.lua"
  t:wait "15s"
  t:expect_called("exec.run", { command = "/bin/promote" }, 1)
  t:wait "1m"
  t:reload()
  t:wait "1m"
  t:expect_called("exec.run", { command = "/bin/promote" }, 1)
  t:restart()
  t:wait "1m"
  t:expect_called("exec.run", { command = "/bin/promote" }, 2)
end)
