-- check.nntp: the server sends its greeting. With a group, it must have that group.
--
--   check.nntp { group = "local.test" }

local TRY_LATER = "400" -- the greeting of a full server (RFC 3977, 5.1)

-- These Lua patterns match the codes that pass each step.
local READY = "20[01]" -- with or without permission to post
local GROUP_SELECTED = "211"
local ANY_CODE = ""

---Reads a response, and fails the check unless its code matches.
---@param conn luavs.connection
---@param step string begins the reason of a failure
---@param wanted string a Lua pattern
---@param tolerated string? another code that does not fail the check
---@return string line
---@return string code
local function expect(conn, step, wanted, tolerated)
  local line = try(conn:receive("line"))
  local code = line:match("^(%d%d%d)")
  try(code, step .. ": got " .. line, "protocol")
  try(code == tolerated or code:match(wanted), step .. ": " .. line, "status")
  return line, code
end

---@param o table the settings of the check
local function probe(_, o)
  local conn = try(tcp.connect(o.addr, o.route))
  local greeting, code = expect(conn, "greeting", READY, TRY_LATER)
  -- Other load balancers take a full server for a failed one.
  if code == TRY_LATER and o.rules then return false, "greeting: " .. greeting, "status" end
  if code == TRY_LATER then return "busy", "greeting: " .. greeting, "status" end

  if o.group ~= "" then
    -- A server that also feeds other news servers may show its groups only in reader mode (RFC 3977, 5.3).
    try(conn:send("MODE READER\r\n"))
    expect(conn, "MODE READER", ANY_CODE)
    try(conn:send("GROUP " .. o.group .. "\r\n"))
    expect(conn, "GROUP", GROUP_SELECTED)
  end
  conn:send("QUIT\r\n")
  return true, greeting
end

check.define("nntp", { group = "" }, probe)
