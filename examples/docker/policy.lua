-- Service discovery from Docker on this machine. A container with the label role=web gets traffic once its health
-- check passes. While Docker is away, LuaVS keeps its last list, and the checks continue.
--
-- Start the daemon with --allow-socket=/run/docker.sock, and add its user to the group docker. That is equivalent to
-- root: see "Use a Unix socket" in docs/reference/permissions.md.
local label, network, port = "role=web", "bridge", 80

local function request(filters)
  filters.label = { label }
  return { socket = "/run/docker.sock", query = { filters = json.encode(filters) } }
end

---@param container table
---@return string? ip
local function address_of(container)
  local networks = container.NetworkSettings.Networks
  local endpoint = type(networks) == "table" and networks[network] -- it can be json.null
  if endpoint and endpoint.IPAddress ~= "" then return endpoint.IPAddress end
end

---@param publish luavs.publish
---@param stopped table<string, boolean> the IDs of containers to leave out
local function publish_containers(publish, stopped)
  local response = must(http.get("http://localhost/containers/json", request { status = { "running" } }))
  local servers, warning = {}, nil
  for _, container in ipairs(try(response:json())) do
    local name, ip = container.Names[1]:sub(2), address_of(container) -- names begin with a slash
    if not ip then
      warning = name .. " has no address in the network " .. network
    elseif not stopped[container.Id] then
      table.insert(servers, { ip .. ":" .. port, name = name })
    end
  end
  -- Docker gives a free address to the next container, so even an empty list must apply. With skipped, it would not.
  publish(servers, { allow_empty = true, warning = warning })
end

-- Docker sends an event before its list shows the change, by no fixed time. So a container leaves at its event, and
-- the list is read again whenever there has been no event for two seconds.
local function follow_events(publish)
  local options = request { type = { "container" }, event = { "start", "die", "pause", "unpause" } }
  options.idle_timeout = "2s"
  local events = must(http.stream("http://localhost/events", options)) -- before the list, so that no change is missed
  local stopped = {}
  while true do
    publish_containers(publish, stopped)
    local line, reason, cause = events:line()
    if not line then return reason, cause end
    local event = try(json.decode(line))
    if event.Actor then stopped[event.Actor.ID] = event.Action == "die" or event.Action == "pause" end
  end
end

-- LuaVS calls this function again whenever it ends.
local function watch(publish)
  while true do
    local reason, cause = follow_events(publish)
    if cause ~= "timeout" then return nil, reason end
  end
end

virtual_server "10.0.0.1:80" {
  name = "web",
  check = check.http { path = "/healthz" },
  observe = true, -- a container closes its port long before Docker reports its exit
  drain = "10s", -- lets requests finish; keep it short, because another container may get the address
  servers_from = source.lua { id = "docker", watch = watch },
}
