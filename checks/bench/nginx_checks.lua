-- The json checks of measure.sh for nginx's Lua module: a timer for each server, spread over the second.
-- luacheck: read globals ngx io EXTRA_HEADER IS_HEALTHY
local cjson = require "cjson"

local function healthy(host, port)
  local conn = ngx.socket.tcp()
  conn:settimeout(1000)
  assert(conn:connect(host, port))
  assert(conn:send("GET /health HTTP/1.1\r\nHost: " .. host .. ":" .. port .. "\r\nUser-Agent: nginx\r\n"
    .. EXTRA_HEADER .. "\r\n"))
  local status = assert(conn:receive()):match("^HTTP/1%.1 (%d+)")
  local headers = {}
  repeat
    local name, value = assert(conn:receive()):match("^([^:]+):%s*(.*)")
    if name then headers[name:lower()] = value end
  until not name
  local body = assert(conn:receive(tonumber(headers["content-length"])))
  if headers.connection == "close" then conn:close() else conn:setkeepalive() end
  return status == "200" and IS_HEALTHY(cjson.decode(body))
end

local servers = {}
for line in io.lines("servers.txt") do
  local host, port = line:match("(.*):(%d+)")
  servers[#servers + 1] = function(exiting) assert(exiting or healthy(host, tonumber(port))) end
end
for i, run in ipairs(servers) do
  assert(ngx.timer.at(i / #servers, function() ngx.timer.every(1, run) end))
end
