-- check.amqp: an AMQP 0-9-1 server, such as RabbitMQ, answers the protocol header. With a user,
-- the login must succeed too, and the virtual host must be there.
--
--   check.amqp { user = "health", password = "...", vhost = "/", tls = "implicit" }
check.define("amqp", {
  user     = "",
  password = { type = "secret" },
  vhost    = "/",
  tls      = { "none", "implicit" },
  secure   = { type = "tls" },
}, function(rs, o)
  local conn = try(tcp.connect(o.addr, o.route))
  if o.tls == "implicit" then try(conn:starttls(o.secure)) end
  try(conn:send("AMQP\0\0\9\1"))

  -- Frames with a method of the class Connection (10), and its arguments.
  local function send(method, arguments)
    try(conn:send(bytes.pack(">BI2I4I2I2", 1, 0, #arguments + 4, 10, method) .. arguments .. "\206"))
  end
  local function expect(wanted)
    -- A server with another version answers with the one that it supports.
    local head = try(conn:receive(7))
    try(head:sub(1, 4) ~= "AMQP", "the server does not speak AMQP 0-9-1", "protocol")
    local kind, channel, size = bytes.unpack(">BI2I4", head)
    try(kind == 1 and channel == 0 and size >= 4 and size < 65536, "the answer is not AMQP", "protocol")
    local payload = try(conn:receive(size + 1))
    try(payload:byte(-1) == 206, "the frame is incomplete", "protocol")
    local class, method, at = bytes.unpack(">I2I2", payload)
    try(class ~= 10 or method ~= 50, "refused: " .. payload:sub(at + 3, -6), "status") -- Close
    try(class == 10 and method == wanted, "method " .. class .. "." .. method .. ", want 10." .. wanted, "protocol")
    return payload:sub(at, -2)
  end

  expect(10) -- Start
  if o.user == "" then return true end
  local login = "\0" .. o.user .. "\0" .. o.password
  local closes = "\12capabilitiesF" .. bytes.pack(">I4", 31) .. "\28authentication_failure_closet\1"
  send(11, bytes.pack(">I4", #closes) .. closes .. "\5PLAIN" .. bytes.pack(">I4", #login) .. login .. "\5en_US")
  send(31, expect(30)) -- Tune
  send(40, bytes.pack("B", #o.vhost) .. o.vhost .. "\0\0") -- Open
  expect(41)
  send(50, "\0\200\0\0\0\0\0") -- Close: otherwise the server logs a lost connection
  expect(51)
  return true, "logged in"
end, function(o) return #o.vhost > 255 and 'field "vhost": want at most 255 bytes' end)
