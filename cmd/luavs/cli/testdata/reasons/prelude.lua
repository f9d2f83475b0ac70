-- The helpers with which each policy of TestWhyNamesTheRule begins. They are globals, because the policy is appended.
-- luacheck: allow defined top, ignore 131

local start = os.time()

---Returns the seconds since the policy was loaded.
function age() return os.time() - start end

---Returns a check function that passes until a second, and then returns the given values for the servers with these digits.
function from(second, digits, outcome, reason, more)
  return function(rs)
    if age() >= second and digits:find(rs.ip:sub(-1)) then return outcome, reason, more end
    return true, "status 200"
  end
end

---Returns a check function like that of from, for a health page that responds with an error.
function broken(second, digits) return from(second, digits, false, "status 500", "status") end

---Returns a check function with the result of the first function, or of the second if the first passes.
function either(first, second)
  return function(rs)
    if first(rs) == true then return second(rs) end
    return first(rs)
  end
end

---Returns a check that passes until a second, and then never ends for the servers with these digits.
function hanging(second, digits)
  return check.lua { every = "2s", timeout = "10m", function(rs)
    if age() >= second and digits:find(rs.ip:sub(-1)) then sleep("10m") end
    return true
  end }
end

---Returns a source that lists web1 with these fields, and another entry if there is one.
function listing(web1, other)
  web1.addr, web1.name = "192.168.0.1:80", "web1"
  return source.lua { function() return { web1, other } end }
end

---Declares the virtual server web. Unless it has a source, it gets web1 to web3, which take the fields of their names.
function web(fields)
  fields.name, fields.scheduler = "web", fields.scheduler or "wrr"
  local probe = fields.check or from(0, "")
  fields.check = type(probe) == "function" and check.lua { probe, every = "2s" } or probe
  for n = 1, fields.servers_from and 0 or 3 do
    local name = "web" .. n
    local server = fields[name] or {}
    server.name, server.weight = name, server.weight or 10
    fields[n], fields[name] = real_server("192.168.0." .. n .. ":80")(server), nil
  end
  return virtual_server "10.0.0.1:80" (fields)
end
