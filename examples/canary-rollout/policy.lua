-- Raises a canary's share of connections step by step, and rolls it back if Prometheus
-- reports too many errors. To start another rollout, change the release and save the file.
--
-- Only minutes with a good measurement count, so the rollout pauses while LuaVS or
-- Prometheus is down, or the data is missing or partial. Progress and rollbacks survive a restart.

local parts = require "policy.parts"

local release          = "v2"
local steps            = { "5%", "25%", "50%" }
local minutes_per_step = 10
local max_error_ratio  = 0.02

local prometheus_url = "http://10.0.0.7:9090"

-- A canary that has never failed has no series for 5xx, hence "or vector(0)".
local error_query = ([[
  (sum(rate(http_requests_total{release="RELEASE", code=~"5.."}[2m])) or vector(0))
  / sum(rate(http_requests_total{release="RELEASE"}[2m]))
]]):gsub("RELEASE", release)

local key = "rollout " .. release

---@return { good_minutes: integer, rolled_back: boolean? }
local function progress() return store.get(key, { good_minutes = 0 }) end

local function share()
  local rollout = progress()
  if rollout.rolled_back then return "0%" end
  local step = 1 + math.floor(rollout.good_minutes / minutes_per_step)
  return steps[math.min(step, #steps)]
end

-- At "0%" the canary would stay at weight 0, and keep its clients with keep-alive.
-- Once it is omitted, their connections have 30 seconds to finish.
local function omit_after_rollback(selected, vs)
  if not progress().rolled_back then return selected end
  local _, others = parts.split(selected, function(item)
    local rs = vs:find(parts.address(item)) -- nil for a sorry server
    return rs and rs.tags.canary == true
  end)
  return others
end

local shop = virtual_server "10.0.0.1:80" {
  name      = "shop",
  check     = check.http { path = "/healthz" },
  fail_open = true, -- with a policy, clients would be refused if all servers fail the check
  policy    = parts.over(policy.canary { share = share }, omit_after_rollback),

  real_server "192.168.0.1:80" { name = "web1" },
  real_server "192.168.0.2:80" { name = "web2" },
  real_server "192.168.0.3:80" { name = "canary", tags = { canary = true } },
}

-- An error pauses the rollout, and luavs status shows it.
every("1m", function()
  local rollout = progress()
  if rollout.rolled_back then return end

  local samples, warnings = try(prometheus.query(prometheus_url, error_query))
  local errors = samples[1]
  assert(errors, "the rollout is paused: Prometheus has no data for the canary")

  if errors.value > max_error_ratio then
    rollout.rolled_back = true
    log.error("canary rolled back", { release = release, error_ratio = errors.value })
  elseif warnings then
    error("the rollout is paused, because errors may be missing: " .. warnings)
  elseif shop:find("canary").state == "up" and not shop:find("canary").failed then
    rollout.good_minutes = rollout.good_minutes + 1
  end
  try(store.set(key, rollout))
end)
