local function fetch(rs) return http.get("http://" .. rs.addr) ~= nil end

local function declare(n, name, probe)
  virtual_server("10.0.0.1:" .. n) { name = name, check = probe, real_server("192.168.0." .. n .. ":80") { name = name } }
end

declare(1, "smtp", check.smtp { every = "30s", timeout = "20s" })
declare(2, "own", check.lua { every = "30s", timeout = "20s", fetch })
declare(3, "spawned", check.lua { every = "30s", timeout = "20s", function(rs) return (select(2, wait(spawn(fetch, rs)))) end })
declare(4, "short", check.lua { every = "30s", timeout = "20s", function(rs)
  local _, reason = http.get("http://" .. rs.addr, { timeout = "1s" })
  return reason == "no complete answer within 1s"
end })
declare(5, "tolerant", check.lua { every = "30s", timeout = "8s", function(rs)
  log.info("tolerant: " .. select(2, http.get("http://" .. rs.addr)))
  fetch(rs)
  return true
end })
declare(6, "tolerant_task", check.lua { every = "30s", timeout = "8s", function(rs) return (wait(spawn(fetch, rs))) end })
declare(7, "brief", check.lua { every = "30s", timeout = "5s", function(rs)
  fetch(rs)
  return true
end })

every("1m", function() log.info("job: " .. select(2, http.get "http://192.168.0.2")) end, { timeout = "30s" })
