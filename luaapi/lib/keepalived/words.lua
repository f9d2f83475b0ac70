-- keepalived.words: the words that each block has in keepalived 2. A supported word has a
-- function that reads its value; an unsupported one has the reason.
local _, loader = ...
local read = require "keepalived.read"

local function one_of(...)
  local words, wanted = {}, {}
  for _, word in ipairs { ... } do
    words[word:lower()] = word
    wanted[#wanted + 1] = ("%q"):format(word)
  end
  local text = table.concat(wanted, ", ", 1, #wanted - 1) .. " or " .. wanted[#wanted]
  return function(v) return type(v) == "string" and words[v:lower()] or nil, text end
end

local function whole(low, high)
  return function(v)
    local n = tonumber(v)
    return n and n % 1 == 0 and n >= low and n <= high and n or nil, ("an integer from %d to %d"):format(low, high)
  end
end

local function seconds(v)
  local n = tonumber(v)
  return n and n >= 0 and n or nil, "a number of seconds"
end

local function positive(v)
  local n = tonumber(v)
  return n and n > 0 and n or nil, "a number of seconds above 0"
end

local function text(v) return type(v) == "string" and v ~= "" and v or nil, "some text" end

local truths = { on = true, yes = true, ["true"] = true, off = false, no = false, ["false"] = false }
local function flag(v)
  if type(v) == "string" then v = truths[v] end
  if type(v) == "boolean" then return v end
  return nil, "no value, or true"
end

local function ip(v) return type(v) == "string" and v:match("^[%x.:]+$"), "an address such as \"10.0.0.1\"" end

-- "10.0.0.1 80" or "10.0.0.1:80", as LuaVS writes it.
local function endpoint(v)
  if type(v) ~= "string" then return nil, 'an address and port such as "10.0.0.1 80"' end
  local addr, port = v:match("^([%x.:]+)%s+(%d+)$")
  if not addr and v:match("^%d+%.%d+%.%d+%.%d+$") then addr, port = v, "0" end
  if not addr then return v end
  return (addr:find(":", 1, true) and "[" .. addr .. "]:" or addr .. ":") .. port
end

-- "NAT", "DR", or "TUN type gue port 6080 csum".
local function forwarding(v)
  local wanted = '"NAT", "DR", "TUN" or a tunnel such as "TUN type gue port 6080 csum"'
  local kind, rest = tostring(v):match("^(%a+)%s*(.*)$")
  local forward = ({ NAT = "nat", DR = "dr", TUN = "tunnel" })[(kind or ""):upper()]
  if not forward or rest ~= "" and forward ~= "tunnel" then return nil, wanted end
  if rest == "" then return { forward = forward } end
  local tunnel, more = rest:match("^type (%a+)%s*(.*)$")
  if tunnel == "gue" then
    local port, sum = more:match("^port (%d+)%s*(%a*)$")
    if port then
      return { forward = forward, tunnel = { type = "gue", port = tonumber(port), checksum = sum ~= "" and sum ~= "nocsum" and sum or nil } }
    end
  elseif (tunnel == "ipip" or tunnel == "gre") and (more == "" or more == "nocsum") then
    return { forward = forward, tunnel = tunnel }
  elseif tunnel == "gre" and more == "csum" then
    return { forward = forward, tunnel = { type = tunnel, checksum = more } }
  end
  return nil, wanted
end

-- A program with its arguments, in a text or a list.
local function command(v)
  if type(v) == "table" and type(v[1]) == "string" then return v end
  local list = {}
  for word in (type(v) == "string" and v or ""):gmatch("%S+") do
    if word:find("[\"'\\]") then return nil, 'a list of words if one contains spaces or quotes, such as { "/bin/check", "two words" }' end
    list[#list + 1] = word
  end
  return #list > 0 and list or nil, 'a program such as "/usr/local/bin/check arg"'
end

-- Reads what to run at an event: a program, or a function that gets the event. The third result says
-- why the program may not run.
local function hook(v)
  if type(v) == "function" then return v end
  local list = command(v)
  return list, "a function, or a program such as \"/usr/local/bin/notify arg\"", list and loader.forbidden(list)
end

local function status(v)
  local list = {}
  for _, part in ipairs(type(v) == "table" and v or { v }) do
    for word in tostring(part):gmatch("%S+") do
      if not word:match("^%d%d%d$") and not word:match("^%d%d%d%-%d%d%d$") then return nil, 'codes such as 200 or "200 301-302"' end
      list[#list + 1] = tonumber(word) or word
    end
  end
  return #list > 0 and list or nil, 'codes such as 200 or "200 301-302"'
end

local function hex(v) return type(v) == "string" and v:match("^[%x%s.]+$"), "hexadecimal digits" end

local function with(words, more)
  for name, read_it in pairs(more) do words[name] = read_it end
  return words
end

local mails = "mail is set up once in a policy: write notify.mail { to = \"...\" }"
local no_warmup = "LuaVS spreads the first checks itself: leave it out"

-- Words that real servers inherit from their virtual server, and checkers from both.
local function inherited(names)
  return with({
    names or {},
    delay_loop = positive, delay_before_retry = seconds, retry = whole(0, 999), connect_timeout = positive,
    alpha = flag, warmup = no_warmup,
  }, {})
end

local words = {}

words.virtual_server = with(inherited { lvs_sched = "lb_algo", lvs_method = "lb_kind", name = "name" }, {
  name = text, ip_family = one_of("inet", "inet6"), protocol = one_of("TCP", "UDP", "SCTP"),
  lb_algo = one_of("rr", "wrr", "lc", "wlc", "lblc", "lblcr", "sh", "mh", "dh", "fo", "ovf", "sed", "nq", "twos"),
  lb_kind = forwarding, virtualhost = text, weight = whole(0, 2147483647),
  persistence_timeout = function(v) return v == true and 360 or whole(0, 86400 * 31)(v) end, -- 0: none
  persistence_granularity = function(v) return tonumber(v) or text(v) end,
  persistence_engine = one_of("sip"),
  ops = flag, sh_port = flag, sh_fallback = flag, mh_port = flag, mh_fallback = flag, flag_1 = flag, flag_2 = flag, flag_3 = flag,
  quorum = whole(1, 2147483647), hysteresis = whole(0, 2147483647), quorum_up = hook, quorum_down = hook,
  sorry_server = endpoint, sorry_server_inhibit = flag, sorry_server_lvs_method = forwarding,
  sorry_page = text, sorry_redirect = text,
  inhibit_on_failure = flag, omega = flag, ha_suspend = flag,
  healthcheck = function(v) return type(v) == "function" and v or nil, "a function(service, dests)" end,
  real_server = read.inner,
  smtp_alert = mails, snmp_name = "LuaVS has no SNMP: use name, which the status shows",
  hashed = "write sh_port, sh_fallback, mh_port or mh_fallback",
  nat_mask = text, -- keepalived ignores it, too
})

words.real_server = with(inherited { lvs_method = "lb_kind" }, {
  weight = whole(0, 2147483647), lb_kind = forwarding, virtualhost = text, name = text,
  uthreshold = whole(0, 2147483647), lthreshold = whole(0, 2147483647), -- 0: none
  inhibit_on_failure = flag, notify_up = hook, notify_down = hook,
  smtp_alert = mails, snmp_name = "LuaVS has no SNMP: use name, which the status shows",
  check = function(v)
    if type(v) == "userdata" then return { v } end
    return type(v) == "table" and v or nil, "a check such as check.tcp {}, or a list of checks"
  end,
  FILE_CHECK = 'write check = check.file { path = "/file", want = "number" }',
  BFD_CHECK = "LuaVS does not support BFD: leave it to a routing daemon",
  quorum = "belongs in the virtual_server", sorry_server = "belongs in the virtual_server", lb_algo = "belongs in the virtual_server",
})

-- Words of every checker for where it connects.
local function checker(more)
  return with(with(inherited(), {
    connect_ip = ip, connect_port = whole(1, 65535), bindto = ip, bind_if = text, fwmark = whole(1, 4294967295),
    bind_port = "checks take any free port: leave it out", log_all_failures = "each change is logged with its reason: leave it out",
  }), more)
end

local http = {
  { nb_get_retry = "retry" },
  url = read.inner, virtualhost = text, http_protocol = one_of("1.0", "1.1", "1.0C", "1.0K", "1.1C", "1.1K"), enable_sni = flag,
  fast_recovery = "each url is a separate check that runs at every delay_loop: leave it out",
}
words.checkers = {
  HTTP_GET   = checker(http),
  SSL_GET    = checker(with({ tls_compliant = flag }, http)),
  TCP_CHECK  = checker {},
  SMTP_CHECK = checker { helo_name = text, host = read.inner },
  DNS_CHECK  = checker { name = text, type = one_of("A", "NS", "CNAME", "SOA", "MX", "TXT", "AAAA", "SRV", "PTR") },
  MISC_CHECK = checker { misc_path = command, misc_timeout = positive, misc_dynamic = flag, user = text },
  UDP_CHECK  = checker {
    payload = hex, min_reply_length = whole(0, 65507), max_reply_length = whole(1, 65507),
    require_reply = function(v) if v == true then return true end return hex(v) end,
  },
  PING_CHECK = checker {},
}
words.host = checker {}
for name in pairs(words.checkers) do
  words.real_server[name] = read.inner
  words.virtual_server[name] = "belongs in a real_server"
end

words.url = {
  {}, path = text, status_code = status, virtualhost = text, regex = text,
  digest = function(v) return type(v) == "string" and #v == 32 and v:match("^%x+$") and v:lower() or nil, "32 hexadecimal digits, the MD5 of the page" end,
  regex_no_match = "LuaVS only looks for text that must be present: write check = check.lua { ... }",
  regex_options = "write them into the expression, as in regex = \"(?i)ready\"",
  regex_stack = "LuaVS does not need it: leave it out",
  regex_min_offset = "LuaVS searches the whole page: leave it out", regex_max_offset = "LuaVS searches the whole page: leave it out",
}

-- Blocks of keepalived that have nothing to do with load balancing.
words.elsewhere = {
  global_defs = "use the flags of luavs run instead", bfd_instance = "LuaVS does not support BFD",
  vrrp_instance = "write vrrp; luavs import --vrrp converts it", vrrp_sync_group = "write vrrp; luavs import --vrrp converts it",
  vrrp_script = "write vrrp; luavs import --vrrp converts it", static_ipaddress = "LuaVS sets only the addresses of vrrp and announce",
  static_routes = "LuaVS does not set routes", SSL = "for client certificates, write certificate and key in SSL_GET",
}

words.endpoint, words.command = endpoint, command
return words
