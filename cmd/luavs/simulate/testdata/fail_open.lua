local function page_of(rs) return try(http.get("http://" .. rs.addr .. "/")) end

-- The stories count the runs of the HTTP checks, so none must be skipped.
local checks = {
  http = function() return check.http { timeout = 1 } end,
  https = function() return check.https { timeout = 1 } end,
  health_port = function() return check.http { port = 81, timeout = 1 } end,
  exec = function() return check.exec { "/bin/true" } end,
  dns = function() return check.dns { name = "example.org" } end,
  memcached = function() return check.memcached {} end,
  primary = function() return check.postgresql { role = "primary" } end,
  replica = function() return check.postgresql { role = "replica" } end,
  agent = function() return { check.http { timeout = 1 }, check.agent { port = 81 } } end,
  status = function() return check.lua { function(rs) return page_of(rs).status == 200, "its status", "status" end } end,
  verdict = function() return check.lua { function(rs) return page_of(rs).status == 200, "its status" end } end,
}

virtual_server "10.0.0.1:80" {
  name = "web", fail_open = true,
  check = checks[env.get("CHECK", "http")](),
  real_server "192.168.0.1:80" { name = "web1", tags = { slot = "blue" } },
  real_server "192.168.0.2:80" { name = "web2", tags = { slot = "blue" } },
  real_server "192.168.0.3:80" { name = "web3", tags = { slot = "green", canary = true } },
}

notify.mail { to = "pager@example.org", min_severity = "critical" }
