-- check.redis: the server accepts the login, has loaded its data, and has the given role.
--
--   check.redis { role = "master", password = "...", user = "health", tls = "implicit" }
--
-- With a role, a replica passes only while it is connected to its master. Otherwise it is an orphan, which
-- no remedy restarts: it may have the only copy of the data.

-- Sends a request, and returns the first line of the response.
local function send(conn, request)
  try(conn:send(request))
  return try(conn:receive("line"))
end

-- Fails the check because of the response to a command.
local function reject(command, line)
  try(not line:match("^%-"), command .. ": " .. line:sub(2), "status")
  try(false, command .. ": got " .. line, "protocol")
end

local function ask(conn, command, ...)
  local request = "*" .. select("#", command, ...) .. "\r\n"
  for _, word in ipairs { command, ... } do request = request .. "$" .. #word .. "\r\n" .. word .. "\r\n" end
  local line = send(conn, request)
  return line:match("^[+*$]") and line or reject(command, line)
end

check.define("redis", {
  role     = { "any", "master", "replica" },
  user     = "",
  password = { type = "secret" },
  tls      = { "none", "implicit" },
  secure   = { type = "tls" },
}, function(rs, o)
  local conn = try(tcp.connect(o.addr, o.route))
  if o.tls == "implicit" then try(conn:starttls(o.secure)) end

  if o.user ~= "" then ask(conn, "AUTH", o.user, o.password)
  elseif o.password ~= "" then ask(conn, "AUTH", o.password) end

  local pong = send(conn, "*1\r\n$4\r\nPING\r\n") -- encoded in advance, since every check sends it
  local is_ready = pong == "+PONG"
  if is_ready and o.role == "any" then return true end

  -- A replica refuses PING while it loads its master's data, and without a master if it serves no stale data.
  local may_be_orphan = pong:match("^%-LOADING") or pong:match("^%-MASTERDOWN")
  if not is_ready and not may_be_orphan then reject("PING", pong) end

  local size = tonumber(ask(conn, "INFO", "replication"):match("^%$(%d+)$"))
  try(size and size > 0 and size < 65536, "INFO: the answer is too long or empty", "protocol")
  local info = try(conn:receive(size))
  local role = try(info:match("role:(%a+)"), "INFO: no role", "protocol"):gsub("slave", "replica")
  if role == "replica" and not info:match("master_link_status:up") then
    local result = o.role == "master" and "orphaned standby" or "orphan"
    return result, "the replica is not connected to its master", may_be_orphan and "status" or "verdict"
  end
  if not is_ready then reject("PING", pong) end
  if role ~= o.role then return "standby", "role " .. role .. ", want " .. o.role end
  return true, role
end)
