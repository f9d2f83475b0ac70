-- source.consul: follows the instances of a service in Consul, with blocking queries.
--
--   virtual_server "10.0.0.1:80" {
--     servers_from = source.consul { service = "web" },
--   }
--
-- Unhealthy instances stay listed, so that they keep their connections and their administrative
-- state: a critical one is down, and one with a warning gets its warning weight. A failed
-- agent is weak evidence, so LuaVS keeps using its server if no other can take the clients.
--
-- To change these rules, save this text as my_consul.lua, and call require "my_consul" { ... }.

local parts = require "policy.parts"
local table_of, text_of = parts.table_of, parts.text_of

local DEFAULT_ADDRESS = "http://127.0.0.1:8500"
local OK = 200

local WAIT = 30 -- seconds for which Consul holds a query if nothing changes; proxies cut a longer silence
local LONGEST_WAIT = WAIT + WAIT / 16 -- Consul adds that much jitter
local MAX_BODY = 16 * 1024 * 1024
local MAX_MESSAGE = 200 -- bytes of an error response that are shown
local BATCH = 200 -- instances between two waits, to stay within the time budget

-- Every change sends the whole list, so the interval between queries grows with its length.
local MIN_INTERVAL = 0.05
local INTERVAL_PER_INSTANCE = 0.0005
local UNCHANGED_INTERVAL = 1 -- the least after a response without news, because a proxy may not let queries block

-- An agent accepts 200 connections from one address, and counts a cancelled blocking query until
-- it would have ended. These limits leave room for the queries from before a restart of LuaVS.
local MAX_WATCHES = 80
local MAX_READS = 24
local POLL_DELAY = 2 -- seconds for which a source waits for a watch, before it reads without one
local LIMIT_ADVICE = "; the agent may be at its limit of connections, limits.http_max_conns_per_client"
local ADVICE = {
  [403] = "; the token needs service:read and node:read",
  [429] = LIMIT_ADVICE .. ", or at a rate limit",
}

local NOT_A_LIST = "the response is not a list from Consul; check the address: "
local NO_LEADER = "Consul has no leader, so its list may be stale"
local NO_INSTANCES = "Consul lists no instances; check the service, its tags and the token, or set allow_empty = true"
local FILTERED = "ACLs hide instances from the token, so no server is removed; "
  .. "give it service:read and node:read, or set allow_filtered = true"

-- The sources whose last request was closed without a response. Older agents do that to every connection beyond their
-- limit, whereas an agent that stops does it once, so only a repetition gets LIMIT_ADVICE.
local was_closed = {}

-- From instances to servers ---------------------------------------------------------------------

---Consul has only strings, but policies select by booleans, and by the number in tier.
---@param name string
---@param text string
---@return string|number|boolean
local function tag_value(name, text)
  if text == "true" or text == "false" then return text == "true" end
  if name == "tier" and text:match("^%d+$") then return tonumber(text) or text end
  return text
end

---Converts the tags "canary" and "color=blue", and the service's metadata.
---@param service table
---@return table<string, string|number|boolean>
local function tags_of(service)
  local tags = {}
  for _, tag in ipairs(table_of(service.Tags)) do
    local name, value = tostring(tag):match("^([^=]+)=(.*)$")
    if name then
      tags[name] = tag_value(name, value)
    elseif text_of(tag) then
      tags[tag] = true
    end
  end
  for name, value in pairs(table_of(service.Meta)) do tags[name] = tag_value(name, tostring(value)) end
  return tags
end

---Returns the worst result of the checks of an instance and its node, apart from that of its agent.
---@param checks table[]
---@return "passing"|"warning"|"critical"|"maintenance"
---@return boolean agent_failed
local function health_of(checks)
  local worst = "passing"
  local agent_failed = false
  for _, item in ipairs(checks) do
    local check = table_of(item)
    local id, status = tostring(check.CheckID), check.Status
    if id == "_node_maintenance" or id:find("^_service_maintenance:") then return "maintenance", false end
    if id == "serfHealth" and status == "critical" then
      agent_failed = true
    elseif status == "critical" then
      worst = "critical"
    elseif status == "warning" and worst == "passing" then
      worst = "warning"
    end
  end
  return worst, agent_failed
end

---Says why a failure is weak evidence, if it is. Only the agent of an instance can update its checks.
---@param health string
---@param agent_failed boolean
---@param is_stale boolean
---@return "agent"|"stale"|nil
local function doubt_of(health, agent_failed, is_stale)
  if health == "critical" then
    if agent_failed or is_stale then return "stale" end
  elseif agent_failed then
    return "agent"
  end
end

---@param instance table an item of /v1/health/service
---@param is_stale boolean Consul cannot update its list
---@return table server
local function server_of(instance, is_stale)
  local node, service = table_of(instance.Node), table_of(instance.Service)
  local health, agent_failed = health_of(table_of(instance.Checks))

  local name = text_of(node.Node)
  if name and service.ID ~= service.Service then name = name .. "/" .. tostring(service.ID) end
  local port = service.Port
  if port == 0 then port = nil end

  local weights = table_of(service.Weights)
  local weight = weights.Passing
  if health == "warning" and weights.Warning then weight = weights.Warning end

  local failing = health == "critical" or agent_failed
  local state
  if health == "maintenance" then
    state = "maintenance"
  elseif failing then
    state = "drain"
  end

  return {
    addr = text_of(service.Address) or text_of(node.Address),
    port = port,
    name = name,
    weight = weight,
    state = state,
    failing = failing,
    doubt = doubt_of(health, agent_failed, is_stale),
    tags = tags_of(service),
  }
end

---@param instances table[]
---@param is_stale boolean
---@return table[] servers
local function servers_of(instances, is_stale)
  local servers = {}
  for i, instance in ipairs(instances) do
    servers[i] = server_of(table_of(instance), is_stale)
    if i % BATCH == 0 then sleep(0) end
  end
  return servers
end

-- Queries ---------------------------------------------------------------------------------------

---Reports whether the agent accepted a connection and closed it without a response. The cause that http.get returns
---cannot tell: a reset has the same one as a refused connection. So this reads the wording of Go's HTTP client.
---@param reason string
---@return boolean
local function is_closed_early(reason)
  return (reason:find("EOF$") or reason:find("reset by peer") or reason:find("closed idle connection")) ~= nil
end

---@param o luavs.ConsulSourceFields
---@param index number 0 does not wait
---@return luavs.http.options
local function request_of(o, index)
  local request = {
    query = { dc = text_of(o.datacenter), tag = o.tags },
    headers = { Connection = "close" }, -- the agent counts idle connections too, and each policy would keep some
    timeout = o.timeout,
    max_body = MAX_BODY,
    verify = o.verify,
    verify_name = o.verify_name,
  }
  parts.add_credentials(request, o)

  if index > 0 then
    request.query.index = ("%d"):format(index)
    request.query.wait = WAIT .. "s"
    request.timeout = o.timeout + LONGEST_WAIT
  end
  return request
end

---Sends a query, which waits until Consul's index is above the given one, or WAIT has passed.
---@param o luavs.ConsulSourceFields
---@param index number 0 does not wait
---@return luavs.http.result? response one with the status 200
---@return string? reason
local function query(o, index)
  local res, reason = http.get(o.address .. "/v1/health/service/" .. url.escape(o.service), request_of(o, index))
  local is_closed = not res and is_closed_early(reason)
  if is_closed and was_closed[o] then return nil, reason .. LIMIT_ADVICE end
  was_closed[o] = is_closed or nil

  if not res then return nil, reason end
  if res.status == OK then return res end
  local message = res.body:sub(1, MAX_MESSAGE):match("[^\r\n]*")
  return nil, ("Consul responded with status %d: %s%s"):format(res.status, message, ADVICE[res.status] or "")
end

---Sends a blocking query if the agent has room for one, and otherwise an ordinary one.
---@param o luavs.ConsulSourceFields
---@param index number 0 does not wait
---@return luavs.http.result
local function query_within_limits(o, index)
  local release_slot
  if index > 0 then
    local timing = { timeout = POLL_DELAY, hold = LONGEST_WAIT }
    release_slot = http.slot("watches of Consul at " .. o.address, o.max_watches, timing)
  end
  if not release_slot then
    index = 0
    release_slot = try(http.slot("queries to Consul at " .. o.address, MAX_READS, { timeout = o.timeout }))
  end
  local res, reason = query(o, index)
  release_slot()
  return (try(res, reason))
end

---@param o luavs.ConsulSourceFields
---@param res luavs.http.result
---@param publish luavs.publish
---@return integer instances
local function publish_response(o, res, publish)
  local instances, reason = res:json()
  try(type(instances) == "table", NOT_A_LIST .. (reason or o.address))
  local is_stale = res.headers["x-consul-knownleader"] == "false"
  local servers = servers_of(instances, is_stale)
  local partial = res.headers["x-consul-results-filtered-by-acls"] == "true" and not o.allow_filtered

  local warnings = {}
  if partial then table.insert(warnings, FILTERED) end
  if is_stale then table.insert(warnings, NO_LEADER) end

  local may_be_empty = o.allow_empty and not partial
  if #servers > 0 or may_be_empty then
    publish(servers, { partial = partial, warning = table.concat(warnings, "; ") })
  elseif #warnings > 0 then
    publish(nil, warnings[1])
  else
    publish({}, { warning = NO_INSTANCES })
  end
  return #servers
end

---Returns the index for the next query. One that has gone backwards was reset, so the watch starts over.
---@param sent number
---@param received number
---@return number
local function next_index(sent, received)
  if received < sent then return 0 end
  return math.max(received, 1) -- a query with 0 would never block
end

---Any failure ends the watch, and the next one starts without an index. A restarted Consul counts
---from the beginning, and a query with the old index would miss its changes.
---@param o luavs.ConsulSourceFields
---@param publish luavs.publish
local function watch(o, publish)
  local index = 0
  while true do
    local res = query_within_limits(o, index)
    local new_index = tonumber(res.headers["x-consul-index"] or "")
    try(new_index, NOT_A_LIST .. o.address)
    -- An agent that streams responds from its own copy, and does not say whether that is current.
    if res.headers["x-consul-query-backend"] == "streaming" then res = query_within_limits(o, 0) end
    local count = publish_response(o, res, publish)

    -- If Consul loses its data without a query failing, as it can behind a proxy, the next change may be WAIT late.
    local interval = math.max(MIN_INTERVAL, count * INTERVAL_PER_INSTANCE)
    if new_index <= index then interval = math.max(interval, UNCHANGED_INTERVAL) end
    sleep(interval)
    index = next_index(index, new_index)
  end
end

-- The declaration -------------------------------------------------------------------------------

---Returns the name of the source, which has every setting that selects instances.
---@param o luavs.ConsulSourceFields
---@return string
local function id_of(o)
  local id = "consul " .. o.service
  if #o.tags > 0 then id = id .. " tags " .. table.concat(o.tags, ",") end
  if o.datacenter ~= "" then id = id .. " in " .. o.datacenter end
  if o.address ~= DEFAULT_ADDRESS then id = id .. " at " .. o.address end
  return id
end

---@param o luavs.ConsulSourceFields
---@return string? mistake
local function validate(o)
  if o.service == "" then return 'want the name of a service, as in source.consul { service = "web" }' end
  if not o.address:find("^https?://[^/@?#%s][^@?#%s]*$") then
    return 'field "address": want a URL without credentials, such as "' .. DEFAULT_ADDRESS .. '"'
  end
  local mistake = parts.validate_token(o)
  if mistake then return mistake end
  if o.max_watches % 1 ~= 0 or o.max_watches < 1 or o.max_watches > 65535 then
    return 'field "max_watches": want an integer from 1 to 65535'
  end
  if type(o.allow_filtered) ~= "boolean" then return 'field "allow_filtered": want true or false' end
  for key, tag in pairs(o.tags) do
    if type(key) ~= "number" or type(tag) ~= "string" then
      return 'field "tags": want a list such as { "production" }'
    end
  end
  for i = 1, #o.tags do
    if o.tags[i] == nil then return ('field "tags": item %d is nil'):format(i) end
  end
end

---@param fields luavs.ConsulSourceFields
---@param reject? fun(mistake: string): luavs.Source reports a mistake without ending the load; nil in a copy
---@return luavs.Source
return function(fields, reject)
  local o = options("source.consul", fields, {
    service = "", address = DEFAULT_ADDRESS, datacenter = "", tags = {}, token = false, bearer_file = "",
    roots = "", certificate = "", key = "", server_name = "", verify = true, verify_name = true,
    min_version = "", bearer = "", proxy = "",
    resolver = false, family = false, timeout = "10s", allow_empty = false, at_once = false,
    allow_filtered = false, max_watches = MAX_WATCHES,
  })
  if not o.address:find("://") then o.address = "http://" .. o.address end -- as in CONSUL_HTTP_ADDR
  o.address = o.address:gsub("/+$", "")
  local mistake = validate(o)
  if mistake and reject then return reject("source.consul: " .. mistake) end
  if mistake then error("source.consul: " .. mistake, 2) end

  return source.lua {
    id = id_of(o), timeout = o.timeout, allow_empty = o.allow_empty, at_once = o.at_once,
    resolver = o.resolver or nil, family = o.family or nil,
    watch = function(publish) watch(o, publish) end,
  }
end
