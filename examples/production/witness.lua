-- The witness requests a real page as a client does, and so notices outages that no director can see.
-- It runs on a third machine, never on a director or a real server. docs/how-to/deploy.md has the steps.

local host = "www.example.org"
local vip  = "10.0.0.1" -- for IPv6, in brackets
local path = "/"        -- a page that needs the database, and is larger than one packet
local text = "Welcome"  -- it is on that page, but on no sorry page

local secrets = data.load "secrets.yaml"

local at_once = 5 -- requests in each round, which reach different servers
local window = 30 -- the latest requests that count, which span much more time than a failover

local function get_page(url)
  local headers = { Host = host, Connection = "close" }
  local res, reason = http.get(url, { headers = headers, server_name = host, timeout = "5s" })
  if not res then return false, reason end
  if not res.ok then return false, "status " .. res.status end
  if not res.body:find(text, 1, true) then return false, ("the page lacks %q"):format(text) end
  return true
end

-- A plain check.http counts only consecutive failures, so a few working servers would hide an outage.
local function most_requests_succeed(rs)
  local url = rs.name .. "://" .. rs.addr .. path
  local requests = {}
  for i = 1, at_once do requests[i] = spawn(get_page, url) end

  local results = store.get(rs.name) or {} -- the store outlasts a reload or restart
  local detail = ""
  for _, request in ipairs(requests) do
    local _, served, reason = assert(wait(request))
    table.insert(results, served)
    if not served then detail = ": " .. reason end
  end
  while #results > window do table.remove(results, 1) end
  assert(store.set(rs.name, results))

  local failed = 0
  for _, served in ipairs(results) do
    if not served then failed = failed + 1 end
  end
  local tolerated = rs.failed and window / 3 or window / 2 -- an outage ends only with a clear improvement
  return failed <= tolerated, ("%d of the last %d requests failed%s"):format(failed, #results, detail)
end

monitor "witness" {
  check = check.lua { every = "6s", timeout = "6s", fall = 1, rise = 4, most_requests_succeed },
  real_server(vip .. ":80") { name = "http" }, -- delete this line if port 80 only redirects
  real_server(vip .. ":443") { name = "https" },
}

-- To LuaVS, a failed monitor is only a warning. Here it is an outage, so it is sent without the usual delays.
notify.webhook {
  url = secrets.pager_url,
  batch = 1, gather = "1s", pause = 0,
  body = function(message)
    if message.server == "" and message.kind ~= "test" then return false end -- it is not about the site
    return {
      routing_key  = secrets.pager_key,
      dedup_key    = message.key,
      event_action = message.kind == "resolved" and "resolve" or "trigger",
      payload      = { summary = host .. ": " .. message.subject, severity = "critical", source = message.host },
    }
  end,
}

-- The chat also gets the witness's own problems, such as a pager that does not respond.
notify.slack { url = secrets.chat_url }
