-- check.redis: the server accepts the login, has loaded its data, and has the given role.
--
--   check.redis { role = "master", password = "...", user = "health", tls = "implicit" }
--
-- With a role, a replica passes only while it is connected to its master. Otherwise it is an orphan, which
-- no remedy restarts: it may have the only copy of the data.
check.define("redis", {
  role     = { "any", "master", "replica" },
  user     = "",
  password = { type = "secret" },
  tls      = { "none", "implicit" },
  secure   = { type = "tls" },
}, function(rs, o)
  local conn = try(tcp.connect(o.addr, o.route))
  if o.tls == "implicit" then try(conn:starttls(o.secure)) end

  -- Sends a command as an array of strings, and returns the first line of the response.
  local function send(...)
    local words = { "*" .. select("#", ...) .. "\r\n" }
    for _, word in ipairs { ... } do
      words[#words + 1] = "$" .. #word .. "\r\n" .. word .. "\r\n"
    end
    try(conn:send(table.concat(words)))
    return try(conn:receive("line"))
  end

  local function accept(command, line)
    try(not line:match("^%-"), command .. ": " .. line:sub(2), "status")
    try(line:match(command == "PING" and "^%+PONG$" or "^[+*$]"), command .. ": got " .. line, "protocol")
    return line
  end

  local function ask(command, ...) return accept(command, send(command, ...)) end

  if o.user ~= "" then ask("AUTH", o.user, o.password)
  elseif o.password ~= "" then ask("AUTH", o.password) end

  -- A replica refuses PING while it loads its master's data, and without a master if it serves no stale data.
  local pong = send("PING")
  local may_be_orphan = pong:match("^%-LOADING") or pong:match("^%-MASTERDOWN")
  if not may_be_orphan then
    accept("PING", pong)
    if o.role == "any" then return true end
  end

  local size = tonumber(ask("INFO", "replication"):match("^%$(%d+)$"))
  try(size and size > 0 and size < 65536, "INFO: the answer is too long or empty", "protocol")
  local info = try(conn:receive(size))
  local role = try(info:match("role:(%a+)"), "INFO: no role", "protocol"):gsub("slave", "replica")
  if role == "replica" and not info:match("master_link_status:up") then
    local result = o.role == "master" and "orphaned standby" or "orphan"
    return result, "the replica is not connected to its master", may_be_orphan and "status" or "verdict"
  end
  accept("PING", pong)
  if role ~= o.role then return "standby", "role " .. role .. ", want " .. o.role end
  return true, role
end)
