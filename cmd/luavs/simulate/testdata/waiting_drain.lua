-- Jobs that take a server out with wait = true. They run only when a test starts them.
limits { reload_grace = "1h" }

local web = virtual_server "10.0.0.1:80" {
  name = "web", check = check.tcp {},
  real_server "192.168.0.1:80" { name = "web1" }, real_server "192.168.0.2:80" { name = "web2" },
}
local lone = virtual_server "10.0.0.2:80" { name = "lone", check = check.tcp {}, real_server "192.168.1.1:80" { name = "lone1" } }

local NEVER = "0 0 29 2 *"

local function work_on(rs, options)
  options.wait = true
  rs:drain(options)
  must(exec.run { "work", rs.name, timeout = "30m" })
  rs:resume { owner = options.owner }
end

cron(NEVER, { name = "night" }, function() work_on(web:find "web1", {}) end)
cron(NEVER, { name = "second" }, function() work_on(web:find "web1", {}) end)
cron(NEVER, { name = "labelled" }, function() work_on(web:find "web1", { owner = "labelled" }) end)
cron(NEVER, { name = "brief" }, function() work_on(web:find "web1", { duration = "1m" }) end)
cron(NEVER, { name = "lone" }, function() work_on(lone:find "lone1", {}) end)
cron(NEVER, { name = "lone at any cost" }, function() work_on(lone:find "lone1", { keep = 0 }) end)
cron(NEVER, { name = "impatient", timeout = "1m" }, function() work_on(web:find "web1", {}) end)
cron(NEVER, { name = "rest" }, function() web:find("web1"):drain { duration = "5m" } end)
cron(NEVER, { name = "maintenance" }, function()
  web:find("web1"):maintenance { wait = true }
  must(exec.run { "work", "web1" })
end)
cron(NEVER, { name = "caught" }, function()
  local ok, failure = pcall(work_on, web:find "web1", {})
  log.info("caught: " .. tostring(ok) .. ", " .. failure .. "; web1 is out for " .. #web:find("web1").owners .. " owners")
end)
cron(NEVER, { name = "roll" }, roll {
  service = web, keep = 0, function(rs) must(exec.run { "work", rs.name }) end,
})
-- END
