-- Tests replace the comments in capitals.
-- luacheck: ignore 211
local web = virtual_server "10.0.0.1:80" {
  name = "web", scheduler = "wrr", check = { check.http { every = "5s" }, --[[CHECKS]] },
  real_server "192.168.0.1:80" { name = "web1" },
  real_server "192.168.0.2:80" { name = "web2" },
  real_server "192.168.0.3:80" { name = "web3" },
  --[[FIELDS]]
}
--[[DECLARATIONS]]
