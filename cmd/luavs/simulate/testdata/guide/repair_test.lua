local function crash_five_times(t)
  for _ = 1, 5 do
    t:server("192.168.0.1:80"):refuses()
    t:wait "20s"
    t:server("192.168.0.1:80"):recovers()
    t:wait "5m"
  end
end

local function start(t)
  t:answer("exec.run", { command = "restart" }, { code = 0 })
  t:load "repair.lua"
  t:wait "2m"
end

test("a server that recovers in between is restarted three times", function(t)
  start(t)
  crash_five_times(t)
  t:expect_called("exec.run", { command = "192.168.0.1" }, 3)
end)

test("with a short settle, max does not limit it", function(t)
  start(t)
  t:edit("max = 3,", 'max = 3, settle = "1m",')
  crash_five_times(t)
  t:expect_called("exec.run", { command = "192.168.0.1" }, 5)
end)
