-- Tests of the policy with which the README shows what Lua can do.

local web, web1, web2, sorry = "10.0.0.1:80", "192.168.0.1:80", "192.168.0.2:80", "192.168.0.9:80"

local function start(t)
  t:answer("exec.run", { command = "ssh" })
  t:load "readme.lua"
  t:server(web1):answers { json = { workers = 8 } }
  t:server(web2):answers { json = { workers = 8 } }
  t:expect(web, { web1, web2 }, { within = "10s" })
end

---Starts a site that is so busy that the spare joins.
local function start_busy(t)
  t:server("192.168.0.3:80"):answers { json = { workers = 8 } }
  start(t)
  t:server(web1):stats { connection_rate = 600 }
  t:expect(web, { web1, web2, "192.168.0.3:80" }, { within = "30s" })
end

test("a server without workers is removed, and restarted three times in an hour", function(t)
  start(t)
  t:server(web1):answers { json = { workers = 0 } }
  t:wait "59m"
  t:expect(web, { web2 })
  t:expect_called("exec.run", { command = "ssh 192.168.0.1 sudo systemctl restart app" }, 3)
end)

test("a server that responds with 503 is removed, although it has workers", function(t)
  start(t)
  t:server(web1):answers { status = 503, json = { workers = 8 } }
  t:expect(web, { web2 }, { within = "10s" })
end)

test("the sorry server takes the clients while all others are down", function(t)
  start(t)
  t:server(web1):refuses()
  t:server(web2):answers { status = 502, body = "Bad Gateway" }
  t:expect(web, { sorry }, { within = "10s" })
end)

test("the spare server is in rotation while the site is busy", function(t)
  start_busy(t)
  t:server(web1):stats { connection_rate = 50 }
  t:wait "50s"
  t:expect(web, { web1, web2, "192.168.0.3:80" })
  t:expect(web, { web1, web2 }, { within = "40s" })
end)

test("restarts that help for a while count towards the limit", function(t)
  start(t)
  for _ = 1, 5 do
    t:server(web1):answers { json = { workers = 0 } }
    t:wait "20s"
    t:server(web1):answers { json = { workers = 8 } }
    t:wait "6m"
  end
  t:expect_called("exec.run", {}, 3)
end)

test("the spare server also leaves if the policy is reloaded often", function(t)
  start_busy(t)
  t:server(web1):stats { connection_rate = 50 }
  for _ = 1, 5 do
    t:wait "25s"
    t:reload()
  end
  t:expect(web, { web1, web2 })
end)

test("the second server is backed up at 03:00, once its clients have left", function(t)
  t:clock("2026-06-07 02:58", "UTC")
  start(t)
  t:answer("exec.run", { command = "backup" }, { after = "10m" })
  t:server(web2):connections(3)
  t:wait "3m"
  t:expect_called("exec.run", { command = "backup" }, 0)
  t:server(web2):connections(0)
  t:wait "1m"
  t:expect_called("exec.run", { command = "ssh 192.168.0.2 backup" }, 1)
  t:expect(web, { web1 })
  t:wait "10m"
  t:expect(web, { web1, web2 })
end)

test("a restart at 03:00 only delays the backup", function(t)
  t:clock("2026-06-07 02:58", "UTC")
  start(t)
  t:restart "5m"
  t:wait "1m"
  t:expect_called("exec.run", { command = "backup" }, 1)
end)

test("a restart that fails without output reports its exit code", function(t)
  t:allow_raised_errors()
  start(t)
  t:answer("exec.run", { command = "ssh" }, { code = 5 })
  t:server(web1):refuses()
  t:wait "30s"
  t:expect_problem("function-failed", "exit code 5")
end)
