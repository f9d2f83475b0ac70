-- keepalived.checkers: converts checkers to checks.
local _, loader = ...
local read, words = require "keepalived.read", require "keepalived.words"

-- The words that decide about a field of a check.
local SOURCES = {
  every = { "delay_loop" }, cron = { "delay_loop" }, timeout = { "connect_timeout", "misc_timeout" }, fall = { "retry" },
  fastinter = { "delay_before_retry" }, initial = { "alpha" },
  addr = { "connect_ip" }, port = { "connect_port" }, source = { "bindto" }, interface = { "bind_if" }, mark = { "fwmark" },
  status = { "status_code" }, body_match = { "regex" }, host = { "virtualhost" }, version = { "http_protocol" },
  helo = { "helo_name" }, weight_from = { "misc_dynamic" },
  send = { "payload" }, send_hex = { "payload" }, reply = { "require_reply" }, expect_hex = { "require_reply" },
  min_length = { "min_reply_length" }, max_length = { "max_reply_length" },
}

---@class keepalived.Part a checker, or a url or host in one
---@field block table
---@field words table those that it can have
---@field values table<string, any>
---@field blocks table[]
---@field native table<string, any>

---@return keepalived.Part
local function read_part(block, known)
  local values, blocks, native = read.read(block, known)
  return { block = block, words = known, values = values, blocks = blocks, native = native }
end

-- Returns the value of a word in the innermost block that has it.
local function first(word, ...)
  for _, values in ipairs { ... } do
    if values[word] ~= nil then return values[word] end
  end
end

-- Returns the fields that every check has: its schedule, its retries and its address.
---@param part keepalived.Part
local function common(part, rs, vs)
  local values = part.values
  local function of(word) return first(word, values, rs, vs) end
  local every, retry, pause = of("delay_loop") or 60, of("retry"), of("delay_before_retry")
  local actual_every = part.native.every and time.duration(part.native.every) or every
  return {
    rules = "keepalived", every = not part.native.cron and every or nil,
    timeout = values.misc_timeout or part.block.block ~= "MISC_CHECK" and of("connect_timeout") or nil,
    fall = retry and retry + 1,
    fastinter = pause and pause < actual_every and math.max(pause, 0.01) or nil,
    initial = of("alpha") and "down" or nil,
    addr = values.connect_ip, port = values.connect_port or rs.asked_port,
    source = values.bindto, interface = values.bind_if, mark = values.fwmark,
  }
end

-- Declares a check with the fields that words have made, and the native ones of a checker and of a part in it.
---@param checker keepalived.Part
---@param part? keepalived.Part
local function declare(kind, fields, checker, part)
  local at = part and not next(checker.native) and part or checker
  local all_words = {}
  for _, it in ipairs { checker, part } do
    for word, value in pairs(it.values) do all_words[word] = value end
  end
  read.overlay(checker.block, all_words, checker.native, fields, SOURCES)
  if part then read.overlay(part.block, part.values, part.native, fields, SOURCES) end
  return read.declare(at.block, at.words, at.native, check[kind], fields)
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

-- Returns the fields of the check.lua for a url with a digest: the MD5 of the page. fields are those of the check of
-- one without.
local function digest(kind, fields, want)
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
  return {
    matches, rules = "keepalived", every = fields.every, timeout = options.timeout, fall = fields.fall, fastinter = fields.fastinter, initial = fields.initial,
  }
end

local function pages(kind)
  return function(checker, rs, vs)
    local list, values, blocks = {}, checker.values, checker.blocks
    if #blocks == 0 then blocks = { read.block("url", checker.block.at, {}, checker.block.path) } end
    for _, inner in ipairs(blocks) do
      local page, fields = read_part(inner, words.url), common(checker, rs, vs)
      local url = page.values
      fields.path, fields.status, fields.body_match = url.path, url.status_code, url.regex
      fields.host = first("virtualhost", url, values, rs, vs)
      fields.version = (values.http_protocol or "1.0"):sub(1, 3)
      if kind == "https" then
        fields.verify = first("roots", page.native, checker.native) ~= nil -- keepalived accepts any certificate
        if values.enable_sni then fields.server_name = first("host", page.native, checker.native, fields) end
      end
      if url.digest then list[#list + 1] = declare("lua", digest(kind, fields, url.digest), checker, page) end
      if url.regex or not url.digest then list[#list + 1] = declare(kind, fields, checker, page) end
    end
    return list
  end
end

-- Returns the converter of a checker that is one check. more(fields, values, block) adds its own fields.
local function one(kind, more)
  return function(checker, rs, vs)
    local fields = common(checker, rs, vs)
    if more then more(fields, checker.values, checker.block) end
    return { declare(kind, fields, checker) }
  end
end

-- Returns a check for each host of an SMTP_CHECK, or one without any. A host has its own address and
-- timing.
local function mail(checker, rs, vs)
  local function smtp(host)
    local fields = common(host or checker, rs, vs)
    fields.helo, fields.esmtp = checker.values.helo_name or "smtpchecker.keepalived.org", false
    return declare("smtp", fields, checker, host)
  end
  local list = {}
  for i, inner in ipairs(checker.blocks) do list[i] = smtp(read_part(inner, words.host)) end
  return #list > 0 and list or { smtp() }
end

local program = one("exec", function(f, v, block)
  if not v.misc_path then read.mistake(block, nil, "MISC_CHECK: misc_path is missing: the program to run") end
  for i, word in ipairs(v.misc_path or { "true" }) do f[i] = word end
  f.addr, f.port, f.source, f.interface, f.mark = nil, nil, nil, nil, nil
  f.weight_from, f.user = v.misc_dynamic and "exit" or nil, v.user or v.misc_path and v.misc_path.user
end)

-- Returns the check of a MISC_CHECK, or none if it is optional and its program is missing.
local function misc(checker, rs, vs)
  local is_optional = checker.native.optional == true
  if type(checker.native.optional) == "boolean" then checker.native.optional = nil end -- no field of check.exec
  local list = program(checker, rs, vs)
  return is_optional and loader.omit_absent(list[1]) and {} or list
end

local makers = {
  HTTP_GET = pages("http"),
  SSL_GET = pages("https"),
  TCP_CHECK = one("tcp"),
  SMTP_CHECK = mail,
  DNS_CHECK = one("dns", function(f, v) f.name, f.type = v.name, v.type end),
  MISC_CHECK = misc,
  UDP_CHECK = one("udp", function(f, v)
    f.send_hex, f.min_length, f.max_length = v.payload, v.min_reply_length, v.max_reply_length
    if v.require_reply == true then f.reply = true else f.expect_hex = v.require_reply end
  end),
  PING_CHECK = one("icmp", function(f) f.port = nil end),
}

-- Returns the checks of a real server, and whether one of them is in alpha mode.
return function(blocks, rs, vs)
  local checks, is_alpha = {}, false
  for _, block in ipairs(blocks) do
    local checker = read_part(block, words.checkers[block.block])
    for _, made in ipairs(makers[block.block](checker, rs, vs)) do
      checks[#checks + 1] = made
      is_alpha = is_alpha or first("alpha", checker.values, rs, vs) == true
    end
  end
  return checks, is_alpha
end
