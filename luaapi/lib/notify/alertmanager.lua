-- notify.alertmanager: fires, refreshes and resolves an alert in Alertmanager for each problem.
--
--   notify.alertmanager { url = { "http://10.0.0.7:9093", "http://10.0.0.8:9093" }, labels = { site = "ams" } }
--
-- Other fields are those of notify.webhook. Each Alertmanager gets every alert and is retried
-- separately; a cluster of them removes the duplicates.

local parts = require "policy.parts"

local DEFAULT_REFRESH = "1m"

-- An alert expires after this many refresh intervals, so it survives a restart of LuaVS
-- whatever resolve_timeout Alertmanager has.
local LIFETIME_IN_REFRESHES = 5

local OWN_LABELS = { alertname = true, severity = true, service = true, server = true, director = true, key = true }

---@param seconds number
---@return string
local function timestamp(seconds)
  return os.date("!%Y-%m-%dT%H:%M:%SZ", math.floor(seconds)) --[[@as string]]
end

---Turns "server-down" into "LuaVSServerDown".
---@param name string
---@return string
local function alertname(name)
  return "LuaVS" .. ("-" .. name):gsub("%-(%w)", string.upper)
end

---Returns the labels that identify an alert. Text from servers changes, so it is not among them.
---@param alert luavs.Alert
---@param extra table<string, string|number>
---@return table<string, string>
local function labels_of(alert, extra)
  local labels = { alertname = alertname(alert.name) }
  for name in pairs(OWN_LABELS) do
    if alert[name] and alert[name] ~= "" then labels[name] = alert[name] end
  end
  for name, value in pairs(extra) do labels[name] = tostring(value) end
  return labels
end

---Returns the body for Alertmanager's API v2. Of several start times, Alertmanager keeps the first.
---@param message luavs.Message
---@param labels table<string, string|number>
---@param lifetime number in seconds
---@return table[]
local function body_of(message, labels, lifetime)
  local now = time.now()
  local alerts = {}
  for i, alert in ipairs(message.alerts) do
    local ends_at = now + lifetime
    if alert.kind == "resolved" then ends_at = now end
    alerts[i] = {
      labels = labels_of(alert, labels),
      annotations = { summary = alert.summary },
      startsAt = timestamp(now),
      endsAt = timestamp(ends_at),
    }
  end
  return alerts
end

---@param given luavs.AlertmanagerFields
---@return string[]
local function urls_of(given)
  if type(given.url) == "table" then return parts.without_nils(given.url) end
  return { given.url }
end

---@param labels any
---@return string? mistake
local function validate_labels(labels)
  if type(labels) ~= "table" then return 'want a table such as { site = "ams" }' end
  for name, value in pairs(labels) do
    if type(name) ~= "string" or not name:match "^[%a_][%w_]*$" then
      return ("%q is not a label name; use letters, digits and underscores"):format(tostring(name))
    end
    if OWN_LABELS[name] then return ("LuaVS sets %q itself; choose another name"):format(name) end
    local is_text = type(value) == "string" or type(value) == "number"
    if not is_text then return ("want a string or a number for %q"):format(name) end
  end
end

---@param given any
---@return string? mistake
local function validate(given)
  local usage = 'as in notify.alertmanager { url = "http://10.0.0.7:9093" }'
  if type(given) ~= "table" then return "want a table, " .. usage end
  if #urls_of(given) == 0 then return 'field "url": is missing, ' .. usage end
  if given.body ~= nil then return 'field "body": use notify.webhook for a body of your own' end
  local mistake = validate_labels(given.labels or {})
  return mistake and 'field "labels": ' .. mistake
end

---Declares the notifier for one Alertmanager.
---@param address string its base URL, or that of its alerts
---@param given luavs.AlertmanagerFields
---@return luavs.Notifier
local function declare(address, given)
  local fields = { refresh = DEFAULT_REFRESH, pause = 0 } -- Alertmanager does the grouping
  for name, value in pairs(given) do fields[name] = value end
  local base, query = address:match "^([^?]*)(.*)$"
  fields.url = base:gsub("/+$", ""):gsub("/api/v2/alerts$", "") .. "/api/v2/alerts" .. query
  fields.labels = nil
  fields.body = function(message)
    return body_of(message, given.labels or {}, LIFETIME_IN_REFRESHES * time.duration(fields.refresh))
  end
  return notify.webhook(fields)
end

---Declares a notifier for each URL.
---@param given luavs.AlertmanagerFields
---@param report fun(mistake: string)
---@return luavs.Notifier[]
local function declare_all(given, report)
  local notifiers = {}
  for _, address in ipairs(urls_of(given)) do
    if type(address) == "string" then
      notifiers[#notifiers + 1] = declare(address, given)
    else
      report 'notify.alertmanager: field "url": want a string or a list of strings'
    end
  end
  return notifiers
end

---@param given luavs.AlertmanagerFields
---@param reject? fun(mistake: string) notes a mistake, and lets the policy continue to load
---@return luavs.Notifier
return function(given, reject)
  local report = reject or error
  local notifiers = {}
  local mistake = validate(given)
  if mistake then
    report("notify.alertmanager: " .. mistake)
  else
    notifiers = declare_all(given, report)
  end
  return function(what)
    for _, notifier in ipairs(notifiers) do notifier(what) end
  end
end
