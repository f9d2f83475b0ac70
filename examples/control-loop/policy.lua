-- A custom control loop that edits the IPVS table instead of declaring a virtual
-- server. Every two seconds, it checks two web servers over HTTP, removes failed
-- ones, restores recovered ones and restarts hung ones. It adds a sorry server when
-- both are down. Run it with --allow-exec and --exec-user NAME, where NAME is a user
-- with an SSH key.

limits { reload_grace = "2m" } -- a reload lets a running restart finish

local vip   = "10.10.31.100:80"
local sorry = "192.168.31.103:80"
local webs  = { "192.168.31.101", "192.168.31.102" }

-- Returns the IPVS service, creating it if necessary.
local function service()
  local svc = ipvs.find(vip)
  if not svc then
    svc = ipvs.service { addr = vip, scheduler = "rr" }
    svc:add()
    log.info("service made", { service = vip })
  end
  return svc
end

-- Returns whether a server is healthy, and the cause if it did not respond.
local function probe(ip)
  -- Only a new connection shows that the server still accepts clients.
  local res, _, cause = http.get("http://" .. ip .. "/", { timeout = "1s", headers = { Connection = "close" } })
  return res ~= nil and res.status == 200, cause
end

-- A server is hung after this many timeouts in a row. One that was stopped refuses connections instead.
local hung_after = 3
local timeouts   = {} -- by IP address

local function restart(ip)
  log.warn("restarting a hung web server", { ip = ip })
  exec.run { "ssh", ip, "-t", "sudo", "systemctl", "restart", "httpd", timeout = "30s" }
end

every("2s", function()
  local svc, serving = service(), 0
  for _, ip in ipairs(webs) do
    local addr = ip .. ":80"
    local held = svc:find_dest(addr)
    local healthy, cause = probe(ip)
    if healthy then
      serving = serving + 1
      if not held then svc:add_dest(ipvs.dest { addr = addr }) end
    elseif held then
      svc:del_dest(held)
    end
    timeouts[ip] = cause == "timeout" and (timeouts[ip] or 0) + 1 or 0
  end

  for _, ip in ipairs(webs) do
    -- If all servers are slow, the cause is probably elsewhere, and restarts would make it worse.
    if serving == 0 then timeouts[ip] = 0 end
    -- A restart takes time, so it runs in a task of its own while the checks continue.
    if timeouts[ip] == hung_after then spawn(restart, ip) end
  end

  local apology = svc:find_dest(sorry)
  if serving == 0 and not apology then svc:add_dest(ipvs.dest { addr = sorry }) end
  if serving > 0 and apology then svc:del_dest(apology) end
end)
