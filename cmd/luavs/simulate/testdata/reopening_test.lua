-- How long does a reopened site wait for its servers, and when does its quorum continue?

local SORRY = { "192.168.0.9:80" }
local BACKUPS = 'policy.standard { backups = { "192.168.0.2:80" } }'

-- The first of these policies decides early, and the second does not.
local PREFER_A = { BACKUPS, "policy.haproxy { first = true }" }

local function start(t, policy)
  t:load "reopening.lua"
  if policy and policy ~= BACKUPS then t:edit(BACKUPS, policy) end
  t:wait "15s"
end

-- Each letter names a server.
local function all(t, names, verb)
  for name in names:gmatch "." do
    local server = t:server(name)
    server[verb](server)
  end
end

local function close(t, name)
  t:close(name)
  t:wait "15s"
end

for _, policy in ipairs(PREFER_A) do
  test(policy .. " waits five seconds for a server that falls silent", function(t)
    start(t, policy)
    close(t, "web")
    all(t, "a", "hangs")
    t:reopen "web"
    t:wait "4900ms"
    t:expect("web", {})
    t:wait "200ms"
    t:expect("web", { "b" })
  end)

  test(policy .. " does not wait for a server that refuses", function(t)
    start(t, policy)
    close(t, "web")
    all(t, "a", "refuses")
    t:reopen "web"
    t:expect("web", { "b" }, { within = "100ms" })
  end)

  test(policy .. " does not wait for a server that is known to be dead", function(t)
    start(t, policy)
    all(t, "a", "hangs")
    close(t, "web")
    t:wait "2m"
    t:reopen "web"
    t:expect("web", { "b" }, { within = "100ms" })
  end)

  test(policy .. " does not delay a failover for a resumed server", function(t)
    start(t, policy)
    t:add("web", "192.168.0.3:80", { name = "c" })
    all(t, "c", "maintenance")
    t:wait "15s"
    all(t, "c", "hangs")
    all(t, "c", "resume")
    all(t, "a", "maintenance")
    t:expect("web", { "b" }, { within = "100ms" })
  end)

  for _, event in ipairs { "reload", "restart" } do
    test(policy .. " reopens after a " .. event .. " during the wait", function(t)
      start(t, policy)
      close(t, "web")
      t:server("a"):answers { after = "3s" }
      t:reopen "web"
      t:wait "1s"
      t[event](t)
      t:expect("web", { "a" }, { within = "8s" })
      assert(not t:has_served("web", "b"), "b has had clients")
    end)
  end

  test(policy .. " waits when it is reopened just after a reboot", function(t)
    start(t, policy)
    close(t, "web")
    t:server("a"):answers { after = "3s" }
    t:reboot()
    t:reopen "web"
    t:expect("web", { "a" }, { within = "8s" })
    assert(not t:has_served("web", "b"), "b has had clients")
  end)
end

for _, policy in ipairs { "nil", BACKUPS } do
  test(policy .. " does not keep a regular server waiting for a silent one", function(t)
    start(t, policy)
    close(t, "web")
    all(t, "b", "hangs")
    t:reopen "web"
    t:expect("web", { "a" }, { within = "100ms" })
  end)
end

test("a second closure ends the wait", function(t)
  start(t, 'function(vs) return vs.closed and { "192.168.0.9:80" } or vs:up() end')
  close(t, "web")
  all(t, "b", "hangs")
  t:reopen "web"
  t:wait "1s"
  close(t, "web")
  t:expect("web", SORRY)
  t:reopen "web"
  t:expect("web", { "a" }, { within = "6s" })
end)

test("a closed site has its sorry server immediately after a reboot", function(t)
  start(t, 'policy.standard { sorry_server = "192.168.0.9:80" }')
  close(t, "web")
  all(t, "ab", "hangs")
  t:reboot()
  t:expect("web", SORRY, { within = "100ms" })
end)

test("a function that remembers its choice waits for results after a reboot during a closure", function(t)
  start(t, [[function(vs)
    if vs.servers[1].health ~= "up" then store.set("failed over", true) end
    return { vs.servers[store.get("failed over") and 2 or 1] }
  end]])
  close(t, "web")
  t:reboot()
  t:wait "15s"
  t:reopen "web"
  t:expect("web", { "a" }, { within = "1s" })
end)

test("a backup bridges the gap when a job drains one server and resumes another", function(t)
  start(t)
  t:edit('virtual_server "10.0.0.1:80" {', [[
    after("10s", function() web:find("c"):drain() end)
    after("20s", function()
      web:find("a"):drain()
      web:find("c"):resume()
    end)
    web = virtual_server "10.0.0.1:80" {
      real_server "192.168.0.3:80" { name = "c" },]])
  t:wait "15s"
  all(t, "c", "hangs")
  t:wait "6s"
  t:expect("web", { "b" })
end)

-- The farm gains its quorum with four servers, and loses it with fewer than two. A word is a step, servers with what
-- they do, or a time to wait.
local STEPS = {
  close = function(t) close(t, "farm") end,
  reopen = function(t) t:reopen "farm" end,
  restart = function(t) t:restart() end,
  reboot = function(t) t:reboot() end,
}

local THREE = { "w", "x", "y" }

local QUORUMS = {
  { "z:dies 15s close reopen", THREE },
  { "close z:hangs 15s reopen", THREE },
  { "z:dies 15s close restart 15s reopen", THREE },
  { "close z:dies reboot 15s reopen", THREE },
  { "z:dies 15s close wxy:refuses 2m reopen 30s wxy:recovers", THREE },
  { "z:dies 15s wxy:maintenance 15s wxy:resume", THREE },
  { "z:dies 15s w:drain 15s x:drain 15s y:drain 15s wxy:resume", THREE },

  { "xyz:dies 15s xy:recovers 15s close reopen", SORRY },
  { "wxy:drain 15s wx:resume", SORRY },
  { "wxy:drain 15s z:dies 15s z:drain 15s wxy:resume", SORRY },
  { "close wxyz:refuses 15s reopen wx:recovers", SORRY },
  { "close wxyz:refuses 15s reopen 2m wxy:recovers", SORRY },
  { "close reopen 1s xyz:dies 15s xy:recovers", SORRY },
}

for _, row in ipairs(QUORUMS) do
  test("the quorum after " .. row[1], function(t)
    start(t)
    for word in row[1]:gmatch "%S+" do
      local names, verb = word:match "^(%a+):(%a+)$"
      if names then
        all(t, names, verb)
      elseif STEPS[word] then
        STEPS[word](t)
      else
        t:wait(word)
      end
    end
    t:wait "15s"
    t:expect("farm", row[2])
  end)
end
