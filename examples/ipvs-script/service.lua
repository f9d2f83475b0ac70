#!/usr/bin/env -S luavs exec
-- Creates an IPVS service with two destinations, then raises the weight of one.
-- Each change is a single kernel operation. Run it with:
--
--   luavs exec examples/ipvs-script/service.lua

local svc = ipvs.service { addr = "10.0.0.1:80", scheduler = "wrr" }
svc:add()

local web1 = ipvs.dest { addr = "192.168.0.1:80", weight = 1 }
local web2 = ipvs.dest { addr = "192.168.0.2:80", weight = 1 }
svc:add_dest(web1)
svc:add_dest(web2)

web2.weight = 3 -- applied immediately, because web2 belongs to a service

for _, d in ipairs(svc.dests) do
  print(d, d.weight)
end
