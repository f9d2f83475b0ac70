-- check.ftp: the server sends its greeting. With a user, the login must succeed too.
--
--   check.ftp { user = "anonymous", password = "health@example.org" }

local MAX_LINES = 1000 -- in one response

local READY_SOON = "120"
local READY = "220"
local NEEDS_PASSWORD = "331"
local TRY_LATER = "421" -- the greeting of a full server

-- These Lua patterns match the codes that pass each step.
local GREETING_CODES = "[12]20"
local USER_CODES = "[23]3[01]"
local PASSWORD_CODES = "2[03][02]"

---Reads a response, and fails the check unless its code matches. If a dash follows the code, the response continues up
---to a line with the same code and a space (RFC 959, 4.2). Some servers omit that space if there is no text.
---@param conn luavs.connection
---@param step string begins the reason of a failure
---@param wanted string a Lua pattern
---@param tolerated string? another code that does not fail the check
---@return string code
---@return string line the last one
local function expect(conn, step, wanted, tolerated)
  local line = try(conn:receive("line"))
  local code, separator = (line .. " "):match("^(%d%d%d)([ %-])")
  try(code, step .. ": got " .. line, "protocol")

  for _ = 1, MAX_LINES do
    local is_last = separator == " " or (line .. " "):match("^" .. code .. " ")
    if is_last then
      try(code == tolerated or code:match(wanted), step .. ": " .. line, "status")
      return code, line
    end
    line = try(conn:receive("line"))
  end
  try(false, step .. ": the answer is incomplete", "protocol")
end

---@param conn luavs.connection
---@param o table the settings of the check
local function log_in(conn, o)
  try(conn:send("USER " .. o.user .. "\r\n"))
  local code = expect(conn, "USER", USER_CODES)
  if code ~= NEEDS_PASSWORD then return end

  try(conn:send("PASS " .. o.password .. "\r\n"))
  expect(conn, "PASS", PASSWORD_CODES)
end

---@param o table the settings of the check
local function probe(_, o)
  local conn = try(tcp.connect(o.addr, o.route))
  local code, line = expect(conn, "greeting", GREETING_CODES, TRY_LATER)
  -- Other load balancers take a full server for a failed one.
  if code == TRY_LATER and o.rules then return false, "greeting: " .. line, "status" end
  if code == TRY_LATER then return "busy", "greeting: " .. line, "status" end
  if code == READY_SOON then expect(conn, "greeting", READY) end

  if o.user ~= "" then log_in(conn, o) end
  conn:send("QUIT\r\n")
  return true
end

check.define("ftp", {
  user     = "",
  password = { type = "secret" },
}, probe)
