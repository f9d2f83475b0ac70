-- An incident of five minutes, on servers with long host names.

local start = os.time()

-- Returns a check whose result depends on the number of the server and on the seconds since the start.
local function scripted(result)
  return check.lua { every = "2s", rise = 1, fall = 1, function(rs)
    local outcome, reason, weight = result(rs.tags.number, os.time() - start)
    if outcome == nil then return true, "status 200" end
    return outcome, reason, weight
  end }
end

local function farm(net, name, size, fields)
  fields.name = name .. "-eu-central"
  fields.scheduler = "wrr"
  for n = 1, size do
    fields[n] = real_server(("192.168.%d.%d:80"):format(net, n)) {
      name = ("%s-production-%02d.fra1.prod.example.internal"):format(name, n), weight = 100, tags = { number = n },
    }
  end
  virtual_server(("10.0.0.%d:80"):format(net))(fields)
end

local function healthy() end

farm(1, "payments-gateway", 4, {
  policy = policy.standard { quorum = 2, sorry_server = "192.168.9.9:80" },
  check = scripted(function(_, second)
    if second >= 270 then return false, "connection refused" end
  end),
})

farm(2, "checkout-api", 6, {
  hold_down = "5m", slow_start = "30s",
  check = scripted(function(n, second)
    local outages = { [2] = { 20, 40 }, [3] = { 100 }, [4] = { 282 } }
    for _, from in ipairs(outages[n] or {}) do
      if second >= from and second < from + 6 then return false, "status 503" end
    end
    if n == 3 and second >= 120 then return true, "busy", "50%" end -- during its slow start
  end),
})

farm(3, "search-frontend", 2, {
  check = {
    scripted(function(_, second)
      if second >= 240 then return true, "agent: drain", "0%" end
    end),
    scripted(healthy),
  },
})

farm(4, "images-cache", 4, {
  check = scripted(function(n, second)
    if n == 1 and second >= 200 then return "degraded", "responded in 1.9s", "50%" end
  end),
})

farm(5, "accounts-service", 16, {
  policy = policy.standard { backups = { "192.168.5.16:80" } },
  check = scripted(healthy),
})
