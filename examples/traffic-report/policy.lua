-- Mails the traffic of each day, with totals that stay right through reloads, restarts, reboots and failovers.
-- Both directors of a pair get this file, and a secret; see docs/how-to/failover.md. A single one needs neither vrrp nor share.
--
-- luavs run --allow-exec --allow-address 10.0.0.1 examples/traffic-report
--
-- Each director counts only its own traffic, and its counters can begin again at 0. So each adds their increases to
-- a record of its own, and the report sums the records. The limits are:
--
-- - A power failure, a crash of the proxy, or a pulled cable that lasts over midnight loses the last ten seconds.
-- - In a split brain at midnight, each director mails what it knows.
-- - Traffic that IPVS forwards while LuaVS is stopped counts for the day on which LuaVS starts again.

local address  = "10.0.0.1:80"
local zone     = "local"
local counters = { "connections", "in_bytes", "out_bytes" }

virtual_server(address) {
  name      = "web",
  check     = check.http { path = "/healthz" },
  real_server "192.168.0.1:80", real_server "192.168.0.2:80",
}

vrrp "web" { interface = "eth0", id = 51, addresses = { "10.0.0.1" }, peers = { "10.0.0.2", "10.0.0.3" } }
share { peers = { "10.0.0.2", "10.0.0.3" }, secret_file = "/etc/luavs/pair.secret" }

---@alias Traffic table<string, integer> a number for each counter

---@param moment number
---@return string
local function day_of(moment) return time.format(moment, "%F", zone) end

---Returns the name of this director. The store records who wrote a value, and no other director writes this one.
---@return string
local function ask_for_name()
  local key = ("name %.6f"):format(time.now())
  try(store.set(key, true, { ttl = "1m" }))
  return store.set_by(key) or "single"
end

---Reads the counters from the table, because vs.stats can be some seconds old.
---@return Traffic
local function read_counters()
  local service = ipvs.find(address)
  local reading = {}
  for _, name in ipairs(counters) do reading[name] = service and service.stats[name] or 0 end
  return reading
end

local director

local function sample()
  director = director or ask_for_name()
  local reading = read_counters()
  local previous = store.get("reading " .. director, reading)
  local key = "traffic " .. day_of(time.now()) .. " " .. director
  local traffic = store.get(key, {})
  for _, name in ipairs(counters) do
    local increase = reading[name] - (previous[name] or reading[name])
    if increase < 0 then increase = reading[name] end -- the counter has begun again
    traffic[name] = (traffic[name] or 0) + increase
  end
  try(store.set(key, traffic, { ttl = "168h" }))
  try(store.set("reading " .. director, reading))
end

-- These run on both directors, so they have no once. The sample at the start sees a reset before new traffic hides it.
every("10s", { name = "sample" }, sample)
on({ "start", "stop" }, sample)

---@param day string
---@return string
local function report_of(day)
  local lines = {}
  for _, name in ipairs(counters) do
    local total = 0
    for _, key in ipairs(store.keys("traffic " .. day)) do total = total + (store.get(key, {})[name] or 0) end
    table.insert(lines, ("%s: %.0f\n"):format(name, total))
  end
  return table.concat(lines)
end

-- Each run mails the days that are still due, so a failed mail, or a failover at midnight, only delays a report.
every("5m", { name = "report", once = true }, function()
  local today = day_of(time.now() - 60) -- the other director gets a minute to send its last sample
  for _, key in ipairs(store.keys "traffic ") do
    local day = key:match "^traffic (%S+)"
    if day < today and not store.get("mailed " .. day) then
      exec.run { "mail", "-s", "Traffic on " .. day, "ops@example.org", stdin = report_of(day) }
      try(store.set("mailed " .. day, true, { ttl = "192h" })) -- it outlasts the records of its day
    end
  end
end)
