-- check.ldap: the server accepts a simple bind. Without a name the bind is anonymous, and
-- a server that answers "only with a name" or "only over TLS" passes too.
--
--   check.ldap { bind_dn = "cn=health,dc=example,dc=org", password = "...", tls = "starttls" }
check.define("ldap", {
  bind_dn     = "",
  password    = { type = "secret" },
  tls         = { "none", "starttls", "implicit" },
  secure      = { type = "tls" },
}, function(rs, o)
  local conn = try(tcp.connect(o.addr, o.route))
  if o.tls == "implicit" then try(conn:starttls(o.secure)) end

  -- BER: a tag, a length, the contents. A length byte above 128 says how many bytes of
  -- length follow. Active Directory always sends four.
  local function element(tag, contents) return bytes.pack(">BBI4", tag, 0x84, #contents) .. contents end
  local function enter(tag, read, what)
    local got, size = bytes.unpack("BB", try(read(2)))
    if size > 128 and size <= 136 then size = try(bytes.unpack(">I" .. size - 128, try(read(size - 128)))) end
    try(got == tag and size > 0 and size < 65536, "the answer is not a " .. what .. " response", "protocol")
    return size
  end
  local function receive(size) return conn:receive(size) end

  -- Sends a request, and returns the result code. It reads the whole response, because TLS
  -- may begin after it.
  local function ask(what, tag, contents)
    try(conn:send(element(0x30, "\2\1\1" .. element(tag, contents))))
    local message, at = try(receive(enter(0x30, receive, what))), 1
    local function read(size)
      at = at + size
      if at > #message + 1 then return nil, "the " .. what .. " response is incomplete", "protocol" end
      return message:sub(at - size, at - 1)
    end
    try(read(enter(0x02, read, what))) -- the number of the message
    enter(tag + 1, read, what)
    local code = try(read(enter(0x0A, read, what)))
    return (try(tonumber(bytes.hex(code), 16), "the result code is too long", "protocol"))
  end

  if o.tls == "starttls" then
    local code = ask("StartTLS", 0x77, element(0x80, "1.3.6.1.4.1.1466.20037")) -- RFC 4511, 4.14
    try(code == 0, "StartTLS: result code " .. code, "status")
    try(conn:starttls(o.secure))
  end
  local code = ask("bind", 0x60, "\2\1\3" .. element(0x04, o.bind_dn) .. element(0x80, o.password))
  conn:send("\48\5\2\1\2\66\0") -- unbind: otherwise the server logs a lost connection
  local wants_more = o.bind_dn == "" and (code == 8 or code == 13 or code == 48) -- a name, or TLS
  return code == 0 or wants_more, "result code " .. code .. (code == 49 and " (invalid credentials)" or ""), "status"
end)
