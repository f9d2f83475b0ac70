-- check.redis: the server accepts the login, has loaded its data, and has the given role.
--
--   check.redis { role = "master", password = "...", user = "health", tls = "implicit" }
--
-- A replica passes only while it is connected to its master.
check.define("redis", {
  role     = { "any", "master", "replica" },
  user     = "",
  password = { type = "secret" },
  tls      = { "none", "implicit" },
  secure   = { type = "tls" },
}, function(rs, o)
  local conn = try(tcp.connect(o.addr, o.route))
  if o.tls == "implicit" then try(conn:starttls(o.secure)) end

  -- A command as an array of strings, and the first line of its answer.
  local function ask(...)
    local words = { "*" .. select("#", ...) .. "\r\n" }
    for _, word in ipairs { ... } do
      words[#words + 1] = "$" .. #word .. "\r\n" .. word .. "\r\n"
    end
    try(conn:send(table.concat(words)))
    local line = try(conn:receive("line"))
    try(not line:match("^%-"), ... .. ": " .. line:sub(2), "status")
    try(line:match(... == "PING" and "^%+PONG$" or "^[+*$]"), ... .. ": got " .. line, "protocol")
    return line
  end

  if o.user ~= "" then ask("AUTH", o.user, o.password)
  elseif o.password ~= "" then ask("AUTH", o.password) end
  ask("PING")
  if o.role == "any" then return true end

  local size = tonumber(ask("INFO", "replication"):match("^%$(%d+)$"))
  try(size and size > 0 and size < 65536, "INFO: the answer is too long or empty", "protocol")
  local info = try(conn:receive(size))
  local role = try(info:match("role:(%a+)"), "INFO: no role", "protocol"):gsub("slave", "replica")
  local connected = role == "master" or info:match("master_link_status:up")
  try(connected, "the replica is not connected to its master")
  if role ~= o.role then return "standby", "role " .. role .. ", want " .. o.role end
  return true, role
end)
