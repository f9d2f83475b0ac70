-- Tests replace DECLARATIONS.
-- luacheck: ignore 211
local function restart(ev) exec.run { "restart", (ev.vip or ev.service).name } end
local function page(name) return check.http { path = "/" .. name, every = "2s" } end

virtual_server "10.0.0.1:80" {
  name = "blog", check = page "blog", policy = policy.standard {},
  real_server "192.168.0.1:80" { name = "blog1" },
}
-- DECLARATIONS
