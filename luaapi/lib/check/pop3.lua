-- check.pop3: the server sends its greeting. With a user and password, the login must succeed
-- too, and the mailbox must open.
--
--   check.pop3 { user = "health", password = "...", tls = "implicit", port = 995 }

-- A mailbox that is in use, as by the check of another director, is no fault of the server (RFC 2449, 8.1.2).
local IN_USE = "^%-ERR %[IN%-USE%]"

---Fails the check unless a response is positive.
---@param line string
---@param step string begins the reason of a failure
local function require_ok(line, step)
  try(not line:match("^%-ERR"), step .. ": " .. line, "status")
  try(line:match("^%+OK"), step .. ": got " .. line, "protocol")
end

---Reads a response, and fails the check unless it is positive.
---@param conn luavs.connection
---@param step string begins the reason of a failure
---@return string line
local function expect_ok(conn, step)
  local line = try(conn:receive("line"))
  require_ok(line, step)
  return line
end

---Dovecot confirms a login before it opens the mailbox, so that needs a command of its own.
---@param conn luavs.connection
local function open_mailbox(conn)
  conn:send("STAT\r\n") -- if the server has hung up, its last line says why
  local line = try(conn:receive("line"))
  try(line:match("^%+OK") or line:match(IN_USE), "mailbox: " .. line, "status")
end

---Logs in, and opens the mailbox unless it is in use.
---@param conn luavs.connection
---@param o table the settings of the check
local function log_in(conn, o)
  try(conn:send("USER " .. o.user .. "\r\n"))
  expect_ok(conn, "USER")
  try(conn:send("PASS " .. o.password .. "\r\n"))
  local line = try(conn:receive("line"))
  if line:match(IN_USE) then return end
  require_ok(line, "PASS")
  open_mailbox(conn)
end

---@param o table the settings of the check
local function probe(_, o)
  local conn = try(tcp.connect(o.addr, o.route))
  if o.tls == "implicit" then try(conn:starttls(o.secure)) end
  local greeting = expect_ok(conn, "greeting")

  if o.tls == "starttls" then
    try(conn:send("STLS\r\n"))
    expect_ok(conn, "STLS")
    try(conn:starttls(o.secure))
  end
  if o.user ~= "" then log_in(conn, o) end
  conn:send("QUIT\r\n")
  return true, greeting
end

check.define("pop3", {
  user     = "",
  password = { type = "secret" },
  tls      = { "none", "starttls", "implicit" },
  secure   = { type = "tls" },
}, probe)
