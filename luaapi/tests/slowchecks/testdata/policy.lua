-- The policy of every story. Its settings are those of the row, and those that the story needs.
local settings = json.decode(env.get "SETTINGS")
local BACKUP, SORRY = 8, 9

local function addr(n) return "192.168.0." .. n .. ":80" end

-- Adds the named settings to a table.
local function with(names, fields)
  for name in names:gmatch "%S+" do fields[name] = settings[name] end
  return fields
end

local function scheduled_check()
  local timing = "every cron rules rise fall downinter fastinter timeout"
  if settings.policy == "primary" then return check.postgresql(with(timing, { user = "lb", role = "primary" })) end
  return check.http(with(timing, {}))
end

local web = with("slow_start hold_down fail_open observe", { name = "web", check = scheduled_check() })
if settings.beside_fast_check then web.check = { check.tcp {}, web.check } end

local function declare(n) table.insert(web, real_server(addr(n)) { weight = 100 }) end

if settings.has_registry then
  web.servers_from = source.consul { service = "web" }
else
  for _, n in ipairs(settings.servers) do declare(n) end
end

if settings.policy == "primary" then
  web.policy = policy.primary {}
elseif settings.policy == "blue_green" then
  web.policy = policy.blue_green { blue = { addr(1) }, green = { addr(2), addr(3) }, active = settings.active }
else
  local fields = with("quorum hysteresis on_down", { sorry_server = addr(SORRY) })
  if settings.has_backup then
    declare(BACKUP)
    fields.backups = { addr(BACKUP) }
  end
  web.policy = policy.standard(fields)
end
local service = virtual_server "10.0.0.1:80"(web)

notify.call(with("grace", { function(message)
  for _, alert in ipairs(message.alerts) do
    if alert.kind == "problem" then try(exec.run { "page", alert.name, alert.server }) end
  end
end }))

if settings.has_remedy then
  -- A repair that cannot reach its server is ignored, so that no story needs to allow the page function-failed.
  local function repair(ev) local _ = exec.run { "repair", ev.server.ip } end
  on("down", remedy(with("per max at_once retry settle backoff grace", { repair })))
end
if settings.has_roll then
  local function update(rs) try(exec.run { "update", rs.ip }) end
  cron("0 3 1 6 *", { name = "roll" }, roll { service = service, keep = 1, update })
end
if settings.has_window then window { cron = "10 0 * * *", duration = "20m", maintenance = { addr(1) } } end
if settings.detects_isolation then isolation { services = 1 } end
