-- Tests replace OPTIONS and HANDLERS.
limits { reload_grace = 0 } -- The tests are about interrupted work.
local function setting() return try(file.read "/etc/luavs/setting") end
local night = window { cron = "0 1 * * *", duration = "2h" }

virtual_server "10.0.0.1:80" {
  name = "web",
  scheduler = "wrr",
  check = check.tcp { every = "1s" },
  real_server "192.168.0.1:80" { name = "a" },
  real_server "192.168.0.2:80" { name = "b", tags = { canary = true } },
  -- OPTIONS
}
-- HANDLERS
