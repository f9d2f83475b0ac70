-- A mark below a line says what an editor must show there.
virtual_server "10.0.0.1:80" {
--   ^ hover: Declares a virtual server
  scheduler = "wrr",
--  ^ hover: by default
  check = check.http { path = "/healthz", every = "2s" },
--               ^ hover: luavs.HTTPCheckFields
--                      ^ hover: by default
  real_server "192.168.0.1:80" { weight = 1 },
--                                 ^ hover: 0 to 2147483647
  on = { down = function(ev) print(ev.server.name) end },
--                                           ^ completion: "active_connections"
}

virtual_server "10.0.0.2:80" {
  sl,
--  ^ completion: "slow_start"
  check = check.p,
--              ^ completion: "postgresql"
  real_server "192.168.0.1:80" { up },
--                                 ^ completion: "upper_threshold"
  policy = policy.standard { so },
--                             ^ completion: "sorry_server"
  servers_from = source.dns { re },
--                              ^ completion: "resolver"
}

virtual_server "10.0.0.3:80" {
  real_server "192.168.0.1:80",
  policy = function(vs) return vs:up() end,
--                                ^ hover: luavs.RealServer[]
  check = check.lua { function(rs) return rs.weight > 0 end },
--                                            ^ hover: the configured weight
}

on("down", function(ev) print(ev.reason) end)
--  ^ completion: quorum_lost
on("down", function(ev) print(ev.reason) end)
--                                 ^ hover: why, in one line
on("down", function(ev) http.get("http://192.0.2.1/" .. ev.server.name) end)
--                                ^ signatureHelp: options?: luavs.http.options
