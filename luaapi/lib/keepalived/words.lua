-- keepalived.words: the words that each block has in keepalived 2. A supported word has a
-- function that reads its value; an unsupported one has the reason.
local _, loader = ...
local parts = require "policy.parts"
local read = require "keepalived.read"

local MAX_INT32 = 2147483647
local MAX_UINT32 = 4294967295
local MAX_PORT = 65535
local MAX_DATAGRAM = 65507
local MAX_RETRIES = 999
local MD5_DIGITS = 32
local DEFAULT_DELAY_LOOP = 60 -- seconds
local DEFAULT_PERSISTENCE = 360 -- seconds
local MAX_PERSISTENCE = 31 * 24 * 3600

local BOOLEANS = { on = true, yes = true, ["true"] = true, off = false, no = false, ["false"] = false }
local FORWARDING_METHODS = { NAT = "nat", DR = "dr", TUN = "tunnel" }

-- Converters: each returns the value of a word, or nil and what it wants ------------------------

---@param ... string the choices, whose case does not matter
---@return keepalived.Converter
local function one_of(...)
  local choices, quoted = {}, {}
  for i, choice in ipairs { ... } do
    choices[choice:lower()] = choice
    quoted[i] = ("%q"):format(choice)
  end
  local wanted = table.remove(quoted)
  if #quoted > 0 then wanted = table.concat(quoted, ", ") .. " or " .. wanted end
  return function(value)
    if type(value) ~= "string" then return nil, wanted end
    return choices[value:lower()], wanted
  end
end

---@param low integer
---@param high integer
---@return keepalived.Converter
local function integer(low, high)
  return function(value)
    local n = tonumber(value)
    local is_integer = n and n % 1 == 0
    if is_integer and n >= low and n <= high then return n end
    return nil, ("an integer from %d to %d"):format(low, high)
  end
end

---@type keepalived.Converter
local function seconds(value)
  local n = tonumber(value)
  if n and n >= 0 then return n end
  return nil, "a number of seconds"
end

---@type keepalived.Converter
local function positive_seconds(value)
  local n = tonumber(value)
  if n and n > 0 then return n end
  return nil, "a number of seconds above 0"
end

---@type keepalived.Converter
local function text(value)
  if type(value) == "string" and value ~= "" then return value end
  return nil, "some text"
end

---@type keepalived.Converter
local function flag(value)
  if type(value) == "string" then value = BOOLEANS[value] end
  if type(value) == "boolean" then return value end
  return nil, "no value, or true"
end

---Returns a converter for strings. It turns other values into false, which the check that uses them rejects.
---@param pattern string
---@param wanted string
---@return keepalived.Converter
local function matching(pattern, wanted)
  return function(value)
    if type(value) ~= "string" then return false, wanted end
    return value:match(pattern), wanted
  end
end

local ip = matching("^[%x.:]+$", 'an address such as "10.0.0.1"')
local hex = matching("^[%x%s.]+$", "hexadecimal digits")

---Converts "10.0.0.1 80" to "10.0.0.1:80". Other forms are left for LuaVS to validate.
---@type keepalived.Converter
local function endpoint(value)
  if type(value) ~= "string" then return nil, 'an address and port such as "10.0.0.1 80"' end
  if value:match("^%d+%.%d+%.%d+%.%d+$") then return value .. ":0" end

  local addr, port = value:match("^([%x.:]+)%s+(%d+)$")
  if not addr then return value end
  if addr:find(":", 1, true) then addr = "[" .. addr .. "]" end
  return addr .. ":" .. port
end

---@param settings string such as "port 6080 csum"
---@return luavs.Tunnel?
local function gue_tunnel(settings)
  local port, checksum = settings:match("^port (%d+)%s*(%a*)$")
  if not port then return nil end
  if checksum == "" or checksum == "nocsum" then checksum = nil end
  return { type = "gue", port = tonumber(port), checksum = checksum }
end

---@param description string such as "type gre csum"
---@return luavs.Tunnel|string|nil
local function tunnel_of(description)
  local kind, settings = description:match("^type (%a+)%s*(.*)$")
  if kind == "gue" then return gue_tunnel(settings) end
  if kind ~= "ipip" and kind ~= "gre" then return nil end
  if settings == "" or settings == "nocsum" then return kind end
  if kind == "gre" and settings == "csum" then return { type = "gre", checksum = "csum" } end
end

---@alias keepalived.Forwarding { forward?: string, tunnel?: luavs.Tunnel|string }

---Converts "NAT", "DR" or "TUN type gue port 6080 csum" to a keepalived.Forwarding.
---@type keepalived.Converter
local function forwarding(value)
  local method, description = tostring(value):match("^(%a+)%s*(.*)$")
  local forward = method and FORWARDING_METHODS[method:upper()]
  if forward and description == "" then return { forward = forward } end

  local tunnel = forward == "tunnel" and tunnel_of(description)
  if tunnel then return { forward = forward, tunnel = tunnel } end
  return nil, '"NAT", "DR", "TUN" or a tunnel such as "TUN type gue port 6080 csum"'
end

---Accepts a program with its arguments, as a string or a list.
---@type keepalived.Converter
local function command(value)
  value = parts.without_nils(value)
  if type(value) == "table" and type(value[1]) == "string" then return value end
  if type(value) ~= "string" or not value:find("%S") then return nil, 'a program such as "/usr/local/bin/check arg"' end
  if value:find("[\"'\\]") then
    return nil, 'a list of words if one contains spaces or quotes, such as { "/bin/check", "two words" }'
  end
  local list = {}
  for word in value:gmatch("%S+") do list[#list + 1] = word end
  return list
end

---Accepts what to run at an event: a program, or a function that gets the event.
---@type keepalived.Converter
local function hook(value)
  if type(value) == "function" then return value end
  local program = command(value)
  if not program then return nil, 'a function, or a program such as "/usr/local/bin/notify arg"' end
  return program, nil, loader.forbidden(program)
end

---@type keepalived.Converter
local function status_codes(value)
  local wanted = 'codes such as 200 or "200 301-302"'
  if type(value) ~= "table" then value = { value } end
  local codes = {}
  for _, item in ipairs(parts.without_nils(value)) do
    for word in tostring(item):gmatch("%S+") do
      local is_valid = word:match("^%d%d%d$") or word:match("^%d%d%d%-%d%d%d$")
      if not is_valid then return nil, wanted end
      codes[#codes + 1] = tonumber(word) or word
    end
  end
  if #codes == 0 then return nil, wanted end
  return codes
end

local persistence_seconds = integer(0, MAX_PERSISTENCE) -- 0 turns persistence off

---@type keepalived.Converter
local function persistence_timeout(value)
  if value == true then return DEFAULT_PERSISTENCE end
  return persistence_seconds(value)
end

---@type keepalived.Converter
local function netmask(value)
  return tonumber(value) or text(value), "a netmask or a prefix length"
end

---@type keepalived.Converter
local function healthcheck(value)
  if type(value) == "function" then return value end
  return nil, "a function(service, dests)"
end

---@type keepalived.Converter
local function native_checks(value)
  if type(value) == "userdata" then return { value } end
  if type(value) == "table" then return parts.without_nils(value) end
  return nil, "a check such as check.tcp {}, or a list of checks"
end

---@type keepalived.Converter
local function flag_or_hex(value)
  if value == true then return true end
  return hex(value)
end

---@type keepalived.Converter
local function md5(value)
  if type(value) == "string" and #value == MD5_DIGITS and value:match("^%x+$") then return value:lower() end
  return nil, "32 hexadecimal digits, the MD5 of the page"
end

-- The words of each block -----------------------------------------------------------------------

---@param base keepalived.Words
---@param more keepalived.Words
---@return keepalived.Words
local function extend(base, more)
  local all = {}
  for word, rule in pairs(base) do all[word] = rule end
  for word, rule in pairs(more) do all[word] = rule end
  return all
end

-- Real servers inherit these words from their virtual server, and checkers from both.
local INHERITED = {
  delay_loop = positive_seconds,
  delay_before_retry = seconds,
  retry = integer(0, MAX_RETRIES),
  connect_timeout = positive_seconds,
  alpha = flag,
  warmup = "LuaVS spreads the first checks itself: leave it out",
}

local ANY_SERVER = extend(INHERITED, {
  name = text,
  weight = integer(0, MAX_INT32),
  lb_kind = forwarding,
  virtualhost = text,
  inhibit_on_failure = flag,
  smtp_alert = 'mail is set up once in a policy: write notify.mail { to = "..." }',
  snmp_name = "LuaVS has no SNMP: use name, which the status shows",
})

local ANY_CHECKER = extend(INHERITED, {
  connect_ip = ip,
  connect_port = integer(1, MAX_PORT),
  bindto = ip,
  bind_if = text,
  fwmark = integer(1, MAX_UINT32),
  bind_port = "checks take any free port: leave it out",
  log_all_failures = "each change is logged with its reason: leave it out",
})

local HTTP_CHECKER = extend(ANY_CHECKER, {
  [read.aliases] = { nb_get_retry = "retry" },
  url = read.inner,
  virtualhost = text,
  http_protocol = one_of("1.0", "1.1", "1.0C", "1.0K", "1.1C", "1.1K"),
  enable_sni = flag,
  sni_name = text,
  fast_recovery = "each url is a separate check that runs at every delay_loop: leave it out",
})

local words = {
  DEFAULT_DELAY_LOOP = DEFAULT_DELAY_LOOP,
  DEFAULT_PERSISTENCE = DEFAULT_PERSISTENCE,
  endpoint = endpoint,
  command = command,
}

words.virtual_server = extend(ANY_SERVER, {
  -- As its own alias, the word name replaces a global variable that the policy has set earlier.
  [read.aliases] = { lvs_sched = "lb_algo", lvs_method = "lb_kind", name = "name" },
  real_server = read.inner,
  ip_family = one_of("inet", "inet6"),
  protocol = one_of("TCP", "UDP", "SCTP"),

  lb_algo = one_of("rr", "wrr", "lc", "wlc", "lblc", "lblcr", "sh", "mh", "dh", "fo", "ovf", "sed", "nq", "twos"),
  ops = flag,
  sh_port = flag,
  sh_fallback = flag,
  mh_port = flag,
  mh_fallback = flag,
  flag_1 = flag,
  flag_2 = flag,
  flag_3 = flag,
  hashed = "write sh_port, sh_fallback, mh_port or mh_fallback",

  persistence_timeout = persistence_timeout,
  persistence_granularity = netmask,
  persistence_engine = one_of("sip"),

  quorum = integer(1, MAX_INT32),
  hysteresis = integer(0, MAX_INT32),
  quorum_up = hook,
  quorum_down = hook,

  sorry_server = endpoint,
  sorry_server_inhibit = flag,
  sorry_server_lvs_method = forwarding,
  sorry_page = text,
  sorry_redirect = text,

  omega = flag,
  ha_suspend = flag,
  healthcheck = healthcheck,
  nat_mask = text, -- keepalived ignores it, too
})

words.real_server = extend(ANY_SERVER, {
  [read.aliases] = { lvs_method = "lb_kind" },
  uthreshold = integer(0, MAX_INT32), -- 0 means no threshold
  lthreshold = integer(0, MAX_INT32),
  notify_up = hook,
  notify_down = hook,
  check = native_checks,
  FILE_CHECK = 'write check = check.file { path = "/file", want = "number" }',
  BFD_CHECK = "LuaVS does not support BFD: leave it to a routing daemon",
  quorum = "belongs in the virtual_server",
  sorry_server = "belongs in the virtual_server",
  lb_algo = "belongs in the virtual_server",
})

words.checkers = {
  HTTP_GET = HTTP_CHECKER,
  SSL_GET = extend(HTTP_CHECKER, { tls_compliant = flag }),
  TCP_CHECK = ANY_CHECKER,
  SMTP_CHECK = extend(ANY_CHECKER, { helo_name = text, host = read.inner }),
  DNS_CHECK = extend(ANY_CHECKER, {
    name = text,
    type = one_of("A", "NS", "CNAME", "SOA", "MX", "TXT", "AAAA", "SRV", "PTR"),
  }),
  MISC_CHECK = extend(ANY_CHECKER, {
    misc_path = command,
    misc_timeout = positive_seconds,
    misc_dynamic = flag,
    user = text,
  }),
  UDP_CHECK = extend(ANY_CHECKER, {
    payload = hex,
    require_reply = flag_or_hex,
    min_reply_length = integer(0, MAX_DATAGRAM),
    max_reply_length = integer(1, MAX_DATAGRAM),
  }),
  PING_CHECK = ANY_CHECKER,
}
for name in pairs(words.checkers) do
  words.real_server[name] = read.inner
  words.virtual_server[name] = "belongs in a real_server"
end

words.host = ANY_CHECKER

words.url = {
  path = text,
  status_code = status_codes,
  virtualhost = text,
  digest = md5,
  regex = text,
  regex_no_match = "LuaVS only looks for text that must be present: write check = check.http { function(response) ... end }",
  regex_options = 'write them into the expression, as in regex = "(?i)ready"',
  regex_stack = "LuaVS does not need it: leave it out",
  regex_min_offset = "LuaVS searches the whole page: leave it out",
  regex_max_offset = "LuaVS searches the whole page: leave it out",
}

-- These blocks of keepalived have nothing to do with load balancing.
words.elsewhere = {
  global_defs = "use the flags of luavs run instead",
  bfd_instance = "LuaVS does not support BFD",
  vrrp_instance = "write vrrp; luavs import --vrrp converts it",
  vrrp_sync_group = "write vrrp; luavs import --vrrp converts it",
  vrrp_script = "write vrrp; luavs import --vrrp converts it",
  static_ipaddress = "LuaVS sets only the addresses of vrrp and announce",
  static_routes = "LuaVS does not set routes",
  SSL = "for client certificates, write certificate and key in SSL_GET",
}

return words
