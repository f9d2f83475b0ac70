-- keepalived.checkers: converts checkers to checks.
--
-- The parameters rs and vs are the words of the real server and the virtual server, from which a checker inherits.
local _, loader = ...
local read = require "keepalived.read"
local words = require "keepalived.words"

local DEFAULT_TIMEOUT = 5 -- seconds
local DEFAULT_HELO = "smtpchecker.keepalived.org"
local MIN_RETRY_DELAY = 0.01 -- seconds
local HTTP_RETRY_DELAY = 3 -- seconds
local MAX_PAGE = 16 * 1024 * 1024

-- These words determine each field of a check.
local SOURCES = {
  every = { "delay_loop" },
  cron = { "delay_loop" },
  timeout = { "connect_timeout", "misc_timeout" },
  fall = { "retry" },
  fastinter = { "delay_before_retry" },
  initial = { "alpha" },
  addr = { "connect_ip" },
  port = { "connect_port" },
  source = { "bindto" },
  interface = { "bind_if" },
  mark = { "fwmark" },
  status = { "status_code" },
  body_match = { "regex" },
  host = { "virtualhost" },
  version = { "http_protocol" },
  helo = { "helo_name" },
  weight_from = { "misc_dynamic" },
  send = { "payload" },
  send_hex = { "payload" },
  reply = { "require_reply" },
  expect_hex = { "require_reply" },
  min_length = { "min_reply_length" },
  max_length = { "max_reply_length" },
}

---Returns a value from the first table that has it, even if it is false.
---@param name string
---@param values table? that of the innermost block
---@param ... table those of the blocks around it
---@return any
local function innermost(name, values, ...)
  if not values then return nil end
  if values[name] ~= nil then return values[name] end
  return innermost(name, ...)
end

---Returns the words of two blocks, of which the inner one takes precedence.
---@param outer keepalived.Values
---@param inner keepalived.Values
---@return keepalived.Values
local function merged(outer, inner)
  local all = {}
  for word, value in pairs(outer) do all[word] = value end
  for word, value in pairs(inner) do all[word] = value end
  return all
end

---Returns the fields that every check has: its schedule and its retries.
---@param checker keepalived.Contents
---@param rs keepalived.Values
---@param vs keepalived.Values
---@return table
local function schedule_fields(checker, rs, vs)
  local values = checker.values
  local fields = { rules = "keepalived" }

  local interval = values.delay_loop or rs.delay_loop or vs.delay_loop or words.DEFAULT_DELAY_LOOP
  if not checker.native.cron then fields.every = interval end

  local retries = values.retry or rs.retry or vs.retry
  if retries then fields.fall = retries + 1 end
  local retry_delay = values.delay_before_retry or rs.delay_before_retry or vs.delay_before_retry
  if retry_delay then fields.fastinter = math.max(retry_delay, MIN_RETRY_DELAY) end

  if innermost("alpha", values, rs, vs) then fields.initial = "down" end
  return fields
end

---Returns the fields of a check that connects to a server.
---@param checker keepalived.Contents
---@param rs keepalived.Values
---@param vs keepalived.Values
---@return table
local function network_fields(checker, rs, vs)
  local values = checker.values
  local fields = schedule_fields(checker, rs, vs)
  fields.timeout = values.connect_timeout or rs.connect_timeout or vs.connect_timeout
  fields.addr = values.connect_ip
  fields.port = values.connect_port or rs.checked_port
  fields.source = values.bindto
  fields.interface = values.bind_if
  fields.mark = values.fwmark
  return fields
end

---Declares a check with the fields that words have produced, and the native ones of a checker.
---@param kind string
---@param fields table
---@param checker keepalived.Contents
---@return luavs.Check
local function declare(kind, fields, checker)
  read.overlay(checker, fields, SOURCES)
  return read.declare(checker, check[kind], fields)
end

---Declares the check for a url or a host, with the native fields of that part and of its checker.
---@param kind string
---@param fields table
---@param checker keepalived.Contents
---@param part keepalived.Contents
---@return luavs.Check
local function declare_part(kind, fields, checker, part)
  read.overlay(checker, fields, SOURCES, merged(checker.values, part.values))
  read.overlay(part, fields, SOURCES)

  -- An error is most likely in a native field, so it is reported at the block that has any.
  if next(checker.native) then return read.declare(checker, check[kind], fields) end
  return read.declare(part, check[kind], fields)
end

---Reports whether a response has one of the statuses of a list, such as { 200, "301-302" }.
---@param list (integer|string)[]?
---@param res luavs.http.result
---@return boolean
local function has_status(list, res)
  if not list then return res.ok end
  for _, status in ipairs(list) do
    local low, high = tostring(status):match("^(%d+)%-?(%d*)$")
    if res.status >= tonumber(low) and res.status <= (tonumber(high) or tonumber(low)) then return true end
  end
  return false
end

---Returns the fields of a check.lua that compares the MD5 of a page. Directors vote on a check.lua together only if
---its code and the values that it uses are equal, so a change to matches or has_status separates two releases.
---@param scheme "http"|"https"
---@param fields table those of the check for the same url without a digest
---@param wanted string
---@return table
local function digest_fields(scheme, fields, wanted)
  local request = {
    timeout = fields.timeout or DEFAULT_TIMEOUT,
    source = fields.source,
    interface = fields.interface,
    mark = fields.mark,
    headers = fields.host and { Host = fields.host },
    server_name = fields.server_name,
    verify = fields.verify,
    max_body = MAX_PAGE,
  }
  local function matches(rs)
    local ip = fields.addr or rs.ip
    if ip:find(":", 1, true) then ip = "[" .. ip .. "]" end
    local res, err = http.get(("%s://%s:%d%s"):format(scheme, ip, fields.port or rs.port, fields.path or "/"), request)
    if not res then return false, err end
    if not has_status(fields.status, res) then return false, "status " .. res.status end
    local digest = bytes.hex(hash.md5(res.body))
    return digest == wanted, "digest " .. digest
  end
  return {
    matches,
    rules = "keepalived",
    every = fields.every,
    timeout = request.timeout,
    fall = fields.fall,
    fastinter = fields.fastinter or HTTP_RETRY_DELAY,
    initial = fields.initial,
  }
end

---@param scheme "http"|"https"
---@param page keepalived.Contents a url
---@param checker keepalived.Contents
---@param rs keepalived.Values
---@param vs keepalived.Values
---@return table
local function page_fields(scheme, page, checker, rs, vs)
  local fields = network_fields(checker, rs, vs)
  fields.path = page.values.path
  fields.status = page.values.status_code
  fields.body_match = page.values.regex
  fields.host = innermost("virtualhost", page.values, checker.values, rs, vs)
  local protocol = checker.values.http_protocol or "1.0"
  fields.version = protocol:match("^%d%.%d") -- without the suffix C or K

  if scheme == "https" then
    fields.verify = innermost("roots", page.native, checker.native) ~= nil -- keepalived accepts any certificate
    if checker.values.enable_sni then fields.server_name = innermost("host", page.native, checker.native, fields) end
    fields.server_name = checker.values.sni_name or fields.server_name
  end
  return fields
end

---Returns a check for each url, or two if it has both a digest and a regex.
---@param scheme "http"|"https"
---@param checker keepalived.Contents
---@param rs keepalived.Values
---@param vs keepalived.Values
---@return luavs.Check[]
local function page_checks(scheme, checker, rs, vs)
  local blocks = checker.blocks
  if #blocks == 0 then blocks = { read.block("url", checker.block.at, {}, checker.block.path) } end

  local checks = {}
  for _, block in ipairs(blocks) do
    local page = read.contents(block, words.url)
    local fields = page_fields(scheme, page, checker, rs, vs)
    local digest = page.values.digest
    if digest then checks[#checks + 1] = declare_part("lua", digest_fields(scheme, fields, digest), checker, page) end
    if page.values.regex or not digest then checks[#checks + 1] = declare_part(scheme, fields, checker, page) end
  end
  return checks
end

---Each of these functions returns the checks for one kind of checker.
---@type table<string, fun(checker: keepalived.Contents, rs: keepalived.Values, vs: keepalived.Values): luavs.Check[]>
local convert = {}

function convert.HTTP_GET(checker, rs, vs) return page_checks("http", checker, rs, vs) end

function convert.SSL_GET(checker, rs, vs) return page_checks("https", checker, rs, vs) end

function convert.TCP_CHECK(checker, rs, vs)
  return { declare("tcp", network_fields(checker, rs, vs), checker) }
end

function convert.PING_CHECK(checker, rs, vs)
  local fields = network_fields(checker, rs, vs)
  fields.port = nil
  return { declare("icmp", fields, checker) }
end

function convert.DNS_CHECK(checker, rs, vs)
  local fields = network_fields(checker, rs, vs)
  fields.name = checker.values.name
  fields.type = checker.values.type
  return { declare("dns", fields, checker) }
end

function convert.UDP_CHECK(checker, rs, vs)
  local values = checker.values
  local fields = network_fields(checker, rs, vs)
  fields.send_hex = values.payload
  fields.min_length = values.min_reply_length
  fields.max_length = values.max_reply_length
  if values.require_reply == true then
    fields.reply = true
  else
    fields.expect_hex = values.require_reply
  end
  return { declare("udp", fields, checker) }
end

-- Each host becomes a check with its own address. It inherits its timing from the checker before the real server.
function convert.SMTP_CHECK(checker, rs, vs)
  local inherited = merged(rs, checker.values)
  local function fields_of(target)
    local fields = network_fields(target, inherited, vs)
    fields.helo = checker.values.helo_name or DEFAULT_HELO
    fields.esmtp = false
    return fields
  end
  if #checker.blocks == 0 then return { declare("smtp", fields_of(checker), checker) } end

  local checks = {}
  for i, block in ipairs(checker.blocks) do
    local host = read.contents(block, words.host)
    checks[i] = declare_part("smtp", fields_of(host), checker, host)
  end
  return checks
end

-- There is no check if the checker is optional and its program is missing.
function convert.MISC_CHECK(checker, rs, vs)
  local values = checker.values
  local is_optional = checker.native.optional == true
  if type(checker.native.optional) == "boolean" then checker.native.optional = nil end -- no field of check.exec

  local fields = schedule_fields(checker, rs, vs)
  local command = values.misc_path
  if not command then
    read.mistake(checker.block, nil, "MISC_CHECK: misc_path is missing: the program to run")
    command = { "true" } -- so that the other fields are still validated
  end
  for i, argument in ipairs(command) do fields[i] = argument end
  fields.timeout = values.misc_timeout
  fields.user = values.user or command.user
  if values.misc_dynamic then fields.weight_from = "exit" end

  local declared = declare("exec", fields, checker)
  local is_omitted = is_optional and loader.omit_absent(declared)
  if is_omitted then return {} end
  return { declared }
end

---@param blocks keepalived.Block[] the checkers of a real server
---@param rs keepalived.Values
---@param vs keepalived.Values
---@return luavs.Check[] checks
---@return boolean is_alpha true if any of them is in alpha mode
return function(blocks, rs, vs)
  local checks = {}
  local is_alpha = false
  for _, block in ipairs(blocks) do
    local kind = block.block
    local checker = read.contents(block, words.checkers[kind])
    for _, declared in ipairs(convert[kind](checker, rs, vs)) do
      checks[#checks + 1] = declared
      if innermost("alpha", checker.values, rs, vs) then is_alpha = true end
    end
  end
  return checks, is_alpha
end
