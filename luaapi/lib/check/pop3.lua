-- check.pop3: the server sends its greeting. With a user and password, the login must succeed
-- too, and the mailbox must open.
--
--   check.pop3 { user = "health", password = "...", tls = "implicit", port = 995 }
check.define("pop3", {
  user        = "",
  password    = { type = "secret" },
  tls         = { "none", "starttls", "implicit" },
  secure      = { type = "tls" },
}, function(rs, o)
  local conn = try(tcp.connect(o.addr, o.route))
  if o.tls == "implicit" then try(conn:starttls(o.secure)) end

  local function expect(to)
    local line = try(conn:receive("line"))
    try(not line:match("^%-ERR"), to .. ": " .. line, "status")
    try(line:match("^%+OK"), to .. ": got " .. line, "protocol")
    return line
  end
  local function ask(word, argument)
    try(conn:send(word .. (argument and " " .. argument or "") .. "\r\n"))
    return expect(word)
  end

  local greeting = expect("greeting")
  if o.tls == "starttls" then
    ask("STLS")
    try(conn:starttls(o.secure))
  end
  if o.user ~= "" then
    ask("USER", o.user)
    ask("PASS", o.password)
    -- Dovecot confirms the login before it opens the mailbox. One that is in use, as by the
    -- check of another director, is no fault of the server (RFC 2449, 8.1.2).
    conn:send("STAT\r\n") -- if the server has hung up, its last line says why
    local line = try(conn:receive("line"))
    try(line:match("^%+OK") or line:match("^%-ERR %[IN%-USE%]"), "mailbox: " .. line, "status")
  end
  conn:send("QUIT\r\n")
  return true, greeting
end)
