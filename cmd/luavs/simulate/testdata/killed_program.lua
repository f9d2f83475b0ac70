local function run() return exec.run { "probe", timeout = "1s" } end
local function fetch(rs) return http.get("http://" .. rs.addr, { timeout = "1s" }) end

-- A check that is declared must be used, so each probe is a function that declares one.
local function script(f)
  return function() return check.lua { every = "10s", timeout = "8s", fall = 2, f } end
end

local probes = {
  run = script(function() return try(run()).ok end),
  shell = script(function() return try(exec.shell("probe", { timeout = "1s" })).ok end),
  caught = script(function() return pcall(function() try(run()) end) end),
  default_timeout = script(function() return try(exec.run { "probe" }).ok end),
  fallback_program = script(function(rs) return (fetch(rs) or try(run())) ~= nil end),
  fallback_request = script(function(rs) return (run() or try(fetch(rs))) ~= nil end),
  earlier_request = script(function(rs)
    local response, reason, cause = fetch(rs)
    run()
    return try(response, reason, cause) ~= nil
  end),
  returned_cause = script(function()
    local result, reason = run()
    return result ~= nil, reason, "timeout"
  end),
  check_timeout = script(function() return try(exec.run { "probe", timeout = "1m" }).ok end),
  check_exec = function() return check.exec { "probe", every = "5s", timeout = "1s", fall = 2 } end,
}

isolation { services = 1, hosts = 2 }

virtual_server "10.0.0.1:80" {
  name = "web",
  check = probes.run(),
  real_server "192.168.0.1:80" { name = "web1" },
  real_server "192.168.0.2:80" { name = "web2" },
}
