local mail = { command = "Traffic on 2026-06-07" }

---Sets the totals since the table was last empty.
local function count(t, connections)
  t:server("192.168.0.1:80"):stats { connections = connections, in_bytes = 10 * connections, out_bytes = 1e9 * connections }
end

local function start(t)
  t:clock("2026-06-07 23:50", "Europe/Berlin")
  t:answer("exec.run", { command = "mail" })
  t:load "policy.lua"
  t:wait "1m"
end

local function expect_report(t, connections)
  t:wait "30m"
  t:expect_called("exec.run", mail, 1)
  local text = ("connections: %d\nin_bytes: %d\nout_bytes: %d000000000\n"):format(connections, 10 * connections, connections)
  t:expect_called("exec.run", { command = mail.command, stdin = text }, 1)
end

test("a day is mailed once, without the traffic after its midnight", function(t)
  start(t)
  count(t, 100)
  t:wait "570s"
  count(t, 130)
  expect_report(t, 100)
end)

for _, interruption in ipairs { "reload", "restart" } do
  test("a " .. interruption .. " counts nothing twice", function(t)
    start(t)
    count(t, 100)
    t:wait "1m"
    t[interruption](t)
    count(t, 150)
    expect_report(t, 150)
  end)
end

test("a reboot loses neither the last seconds before it, nor traffic that soon exceeds the old totals", function(t)
  start(t)
  count(t, 100)
  t:wait "1s"
  count(t, 101)
  t:reboot()
  t:wait "1s"
  count(t, 500)
  expect_report(t, 601)
end)

test("the traffic of the other director is added", function(t)
  start(t)
  count(t, 100)
  t:store("traffic 2026-06-07 lb2", { connections = 20, in_bytes = 200, out_bytes = 20e9 })
  expect_report(t, 120)
end)

test("a stop over midnight only delays the report", function(t)
  start(t)
  count(t, 100)
  t:restart "3h"
  expect_report(t, 100)
end)

test("a failed mail is repeated", function(t)
  start(t)
  local outage = t:answer("exec.run", mail, { code = 75 })
  t:wait "20m"
  t:expect_error "exit code 75"
  assert(not t:stored "mailed 2026-06-07")
  outage:cancel()
  t:wait "6m"
  assert(t:stored "mailed 2026-06-07")
end)

test("a failover loses no traffic, and the day is mailed once", function(t)
  t:pair()
  start(t)
  count(t, 100)
  t:wait "1m"
  t:master():dies()
  t:wait "5s"
  count(t, 20)
  expect_report(t, 120)
end)
