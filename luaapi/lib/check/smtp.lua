-- check.smtp: the server sends its greeting and answers EHLO, or HELO with esmtp = false.
-- With tls, it must support TLS.
--
--   check.smtp { helo = "lb.example.org", tls = "starttls", server_name = "mail.example.org" }

local MAX_LINES = 100 -- in one response
local READY = "220"
local OK = "250"
local TRY_LATER = "421" -- the greeting of a full server

---Reads a response, and fails the check unless it has the wanted code. A dash after the code announces another line
---(RFC 5321, 4.2.1).
---@param conn luavs.connection
---@param step string begins the reason of a failure
---@param wanted string
---@param tolerated string? another code that does not fail the check
---@return string? line the first line of the response, if it has the tolerated code
local function expect(conn, step, wanted, tolerated)
  for _ = 1, MAX_LINES do
    local line = try(conn:receive("line"))
    local code, dash = line:match("^(%d%d%d)(%-?)")
    try(code, step .. ": got " .. line, "protocol")
    if code == tolerated then return line end
    try(code == wanted, step .. ": " .. line, "status")
    if dash == "" then return end
  end
  try(false, step .. ": the answer is incomplete", "protocol")
end

---@param conn luavs.connection
---@param command string
---@param wanted string the code of the response
local function request(conn, command, wanted)
  try(conn:send(command .. "\r\n"))
  expect(conn, command, wanted)
end

---@param o table the settings of the check
local function probe(_, o)
  local conn = try(tcp.connect(o.addr, o.route))
  if o.tls == "implicit" then try(conn:starttls(o.secure)) end

  local refusal = expect(conn, "greeting", READY, TRY_LATER)
  -- Other load balancers take a full server for a failed one.
  if refusal and o.rules then return false, "greeting: " .. refusal, "status" end
  if refusal then return "busy", "greeting: " .. refusal, "status" end

  if o.esmtp then
    request(conn, "EHLO " .. o.helo, OK)
  else
    request(conn, "HELO " .. o.helo, OK)
  end

  if o.tls == "starttls" then
    request(conn, "STARTTLS", READY)
    try(conn:starttls(o.secure))
    request(conn, "EHLO " .. o.helo, OK)
  end
  return conn:send("QUIT\r\n")
end

check.define("smtp", {
  helo   = "localhost",
  esmtp  = true,
  tls    = { "none", "starttls", "implicit" },
  secure = { type = "tls" },
}, probe)
