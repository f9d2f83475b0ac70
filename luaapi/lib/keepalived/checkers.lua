-- keepalived.checkers: converts checkers to checks.
local _, loader = ...
local read, words = require "keepalived.read", require "keepalived.words"

-- Returns the value of a word in the innermost block that has it.
local function first(word, ...)
  for _, values in ipairs { ... } do
    if values[word] ~= nil then return values[word] end
  end
end

-- Returns the fields that every check has: its schedule, its retries and its address.
local function common(block, values, rs, vs)
  local function of(word) return first(word, values, rs, vs) end
  local every, retry, pause = of("delay_loop") or 60, of("retry"), of("delay_before_retry")
  return {
    rules = "keepalived", every = every,
    timeout = values.misc_timeout or block.block ~= "MISC_CHECK" and of("connect_timeout") or nil,
    fall = retry and retry + 1,
    fastinter = pause and pause < every and math.max(pause, 0.01) or nil,
    initial = of("alpha") and "down" or nil,
    addr = values.connect_ip, port = values.connect_port or rs.asked_port,
    source = values.bindto, interface = values.bind_if, mark = values.fwmark,
  }
end

-- Reports whether an answer has one of the statuses of a list, such as { 200, "301-302" }.
local function has_status(list, res)
  if not list then return res.ok end
  for _, status in ipairs(list) do
    local low, high = tostring(status):match("^(%d+)%-?(%d*)$")
    if res.status >= tonumber(low) and res.status <= (tonumber(high) or tonumber(low)) then return true end
  end
  return false
end

-- Returns the check of a url with a digest: the MD5 of the page. fields are those of the check of one
-- without.
local function digest(at, kind, fields, want)
  local options = {
    timeout = fields.timeout or 5, source = fields.source, interface = fields.interface, mark = fields.mark,
    headers = fields.host and { Host = fields.host }, server_name = fields.server_name, verify = fields.verify, max_body = 16777216,
  }
  local function matches(rs)
    local ip = fields.addr or rs.ip
    if ip:find(":", 1, true) then ip = "[" .. ip .. "]" end
    local res, err = http.get(("%s://%s:%d%s"):format(kind, ip, fields.port or rs.port, fields.path or "/"), options)
    if not res then return false, err end
    if not has_status(fields.status, res) then return false, "status " .. res.status end
    local got = bytes.hex(hash.md5(res.body))
    return got == want, "digest " .. got
  end
  return loader.check(at, "lua", {
    matches, rules = "keepalived", every = fields.every, timeout = options.timeout, fall = fields.fall, fastinter = fields.fastinter, initial = fields.initial,
  })
end

local function pages(kind)
  return function(block, values, blocks, rs, vs)
    local list = {}
    if #blocks == 0 then blocks = { read.block("url", block.at, {}, block.path) } end
    for _, inner in ipairs(blocks) do
      local url, fields = read.read(inner, words.url), common(block, values, rs, vs)
      fields.path, fields.status, fields.body_match = url.path, url.status_code, url.regex
      fields.host = first("virtualhost", url, values, rs, vs)
      fields.version = (values.http_protocol or "1.0"):sub(1, 3)
      if kind == "https" then
        fields.verify = false -- keepalived accepts any certificate
        if values.enable_sni then fields.server_name = fields.host end
      end
      if url.digest then list[#list + 1] = digest(inner.at, kind, fields, url.digest) end
      if url.regex or not url.digest then list[#list + 1] = loader.check(inner.at, kind, fields) end
    end
    return list
  end
end

-- Returns the converter of a checker that is one check. more(fields, values) adds its own fields.
local function one(kind, more)
  return function(block, values, _, rs, vs)
    local fields = common(block, values, rs, vs)
    if more then more(fields, values, block) end
    return { loader.check(block.at, kind, fields) }
  end
end

-- Returns a check for each host of an SMTP_CHECK, or one without any. A host has its own address and
-- timing.
local function mail(block, values, blocks, rs, vs)
  local list = {}
  for i, inner in ipairs(#blocks > 0 and blocks or { block }) do
    local own = #blocks > 0 and read.read(inner, words.host) or values
    local fields = common(block, own, rs, vs)
    fields.helo, fields.esmtp = values.helo_name or "smtpchecker.keepalived.org", false
    list[i] = loader.check(inner.at, "smtp", fields)
  end
  return list
end

local makers = {
  HTTP_GET = pages("http"),
  SSL_GET = pages("https"),
  TCP_CHECK = one("tcp"),
  SMTP_CHECK = mail,
  DNS_CHECK = one("dns", function(f, v) f.name, f.type = v.name, v.type end),
  MISC_CHECK = one("exec", function(f, v, block)
    if not v.misc_path then read.mistake(block, nil, "MISC_CHECK: misc_path is missing: the program to run") end
    for i, word in ipairs(v.misc_path or { "true" }) do f[i] = word end
    f.addr, f.port, f.source, f.interface, f.mark = nil, nil, nil, nil, nil
    f.weight_from, f.user = v.misc_dynamic and "exit" or nil, v.user or v.misc_path and v.misc_path.user
  end),
  UDP_CHECK = one("udp", function(f, v)
    f.send_hex, f.min_length, f.max_length = v.payload, v.min_reply_length, v.max_reply_length
    if v.require_reply == true then f.reply = true else f.expect_hex = v.require_reply end
  end),
  PING_CHECK = one("icmp", function(f) f.port = nil end),
}

-- Returns the checks of a real server.
return function(blocks, rs, vs)
  local checks = {}
  for _, block in ipairs(blocks) do
    local values, inner = read.read(block, words.checkers[block.block])
    for _, check in ipairs(makers[block.block](block, values, inner, rs, vs)) do
      checks[#checks + 1] = check
    end
  end
  return checks
end
