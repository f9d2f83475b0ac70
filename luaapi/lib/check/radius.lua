-- check.radius: the server accepts the secret and a user. Without a user, it must answer
-- Status-Server (RFC 5997), as accounting servers do too.
--
--   check.radius { secret = "...", user = "health", password = "..." }
--
-- With allow_reject, a signed Access-Reject passes too, so the user need not exist.
check.define("radius", {
  secret         = { type = "secret" },
  user           = "",
  password       = { type = "secret" },
  nas_identifier = "luavs",
  allow_reject   = false,
}, function(rs, o)
  local sock = try(udp.connect(o.addr, o.route))
  local id, nonce = math.random(0, 255), hash.md5(math.random() .. o.addr)

  -- The password in blocks of 16, each XORed with a digest (RFC 2865, 5.2).
  local function hidden(text)
    local blocks, last = {}, nonce
    text = text .. ("\0"):rep(math.max(16, #text + -#text % 16) - #text)
    for i = 1, #text, 16 do
      last = bytes.xor(text:sub(i, i + 15), hash.md5(o.secret .. last))
      blocks[#blocks + 1] = last
    end
    return table.concat(blocks)
  end
  local function attribute(kind, value) return bytes.pack("BB", kind, #value + 2) .. value end

  local code, list = 12, attribute(32, o.nas_identifier)
  if o.user ~= "" then code, list = 1, list .. attribute(1, o.user) .. attribute(2, hidden(o.password)) end
  -- Message-Authenticator (80) is the HMAC of the packet with zeros in its place.
  local head = bytes.pack(">BBI2", code, id, 20 + #list + 18) .. nonce .. list
  local hmac = hash.hmac("md5", o.secret, head .. attribute(80, ("\0"):rep(16)))
  try(sock:send(head .. attribute(80, hmac)))

  local answer = try(sock:receive { max = 4096 })
  local got, its, size, digest, at = try(bytes.unpack(">BBI2c16", answer))
  try(its == id and size >= 20 and size <= #answer, "the answer is not RADIUS", "protocol")
  local expected = hash.md5(answer:sub(1, 4) .. nonce .. answer:sub(at, size) .. o.secret) -- the rest is padding
  try(digest == expected, "the signature of the answer does not match the secret", "protocol")
  if got == 3 then return o.allow_reject, "Access-Reject", not o.allow_reject and "status" or nil end
  -- Accounting servers answer Status-Server with Accounting-Response, 5.
  return got == 2 or got == 5 and code == 12, "code " .. got, "status"
end, function(o)
  return o.secret == "" and o.secret_file == "" and "field \"secret\": is missing: the secret shared with the server"
    or (o.nas_identifier == "" or #o.nas_identifier > 253) and "field \"nas_identifier\": want 1 to 253 bytes"
    or o.proxy_protocol and 'field "proxy_protocol": is for checks over TCP'
end)
