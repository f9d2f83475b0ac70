-- A circuit breaker: a server that fails many requests is out of rotation for
-- a minute, although its health check passes. Each server reports its recent error
-- rate at /stats, as in {"error_rate": 0.02}.
--
-- luavs run examples/circuit-breaker

local MAX_ERROR_RATE = 0.2

local web = virtual_server "10.0.0.1:80" {
  name  = "web",
  check = check.http { path = "/healthz" },
  real_server "192.168.0.1:80" { name = "web1" },
  real_server "192.168.0.2:80" { name = "web2" },
  real_server "192.168.0.3:80" { name = "web3" },
}

local trips = metrics.counter("breaker_trips_total", "How often the circuit breaker has opened.")

local function error_rate(rs)
  local response = http.get("http://" .. rs.addr .. "/stats", { timeout = "2s" })
  local stats = response and response.status == 200 and json.decode(response.body)
  return type(stats) == "table" and tonumber(stats.error_rate) or 0 -- the health check handles a server that is down
end

local function open_circuit(rs)
  return rs:drain {
    why      = "circuit open",
    owner    = "breaker",
    deadline = "10s", -- clients with keep-alive would otherwise go on getting its errors
    duration = "1m",  -- LuaVS ends the drain even after a restart, which would cancel an after()
    keep     = 2,     -- a fault that all servers share cannot take them all out
  }
end

every("10s", { name = "breaker" }, function()
  for _, rs in ipairs(web:up()) do
    if error_rate(rs) > MAX_ERROR_RATE and open_circuit(rs) then
      trips:add(1, { server = rs.name })
    end
  end
end)
