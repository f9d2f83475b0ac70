-- When may a former primary get the clients of the replica that was promoted in its place?
-- Every row begins with the primary "old", and its replicas "new" and "third".

local ROLE_CHECK = 'check.postgresql { role = "primary", every = "1s" }'

local SERVER_STEPS = {
  claims = function(server) server:answers { text = "primary" } end,
  follows = function(server) server:answers { text = "replica" } end,
}

-- Only an added or discovered server can have a tier.
local function move_to_backup_tier(t, name, addr)
  local declared = ('real_server "%s" { name = "%s" }'):format(addr, name)
  local discovered = ('{ "%s", name = "%s", tags = { tier = 1 } }'):format(addr, name)
  t:edit(declared, ("servers_from = source.lua { function() return { %s } end }"):format(discovered))
  t:wait "10s"
end

local function run_job(t, code)
  t:edit("notify.call", ('every("24h", { name = "job" }, function() %s end) notify.call'):format(code))
  t:run "job"
end

local CLEAR_STORE = "for _, key in ipairs(store.keys()) do store.delete(key) end"
local FILL_STORE = 'local n = 0 for bits = 15, 0, -1 do while store.set("k" .. n, ("x"):rep(2 ^ bits)) do n = n + 1 end end'

local STEPS = {
  clear_store = function(t) run_job(t, CLEAR_STORE) end,
  fill_store = function(t) run_job(t, FILL_STORE) end,
  lists_no_keys = function(t) run_job(t, "assert(#store.keys() == 0, store.keys()[1])") end,
  reload = function(t) t:reload() end,
  restart = function(t) t:restart() end,
  reboot = function(t) t:reboot() end,
  close = function(t) t:close "db" end,
  reopen = function(t) t:reopen "db" end,
  zero_weight = function(t) t:edit('name = "new"', 'name = "new", weight = 0') end,
  remove = function(t) t:edit('real_server "192.168.0.2:5432" { name = "new" },', "") end,
  silence = function(t) t:edit("fail_open = true,", 'silence = { "split-brain" },') end,
  no_fail_open = function(t) t:edit("fail_open = true,", "") end,
  wrap = function(t) t:edit("policy.primary {}", "policy.parts.over(policy.primary {}, function(list) return list end)") end,
  new_is_backup = function(t) move_to_backup_tier(t, "new", "192.168.0.2:5432") end,
  third_is_backup = function(t) move_to_backup_tier(t, "third", "192.168.0.3:5432") end,
  second_check = function(t) t:edit(ROLE_CHECK, '{ check.tcp { every = "1s" }, ' .. ROLE_CHECK .. " }") end,
}

-- A word is a step, a server with what it does, "=" with the server that must have the clients, or a time to wait.
local function play(t, story)
  for word in story:gmatch "%S+" do
    local name, verb = word:match "^(%a+):(%a+)$"
    if name then
      local server = t:server(name)
      local step = SERVER_STEPS[verb] or server[verb]
      step(server)
    elseif word:sub(1, 1) == "=" then
      t:expect("db", { word:match "%a+" })
    elseif STEPS[word] then
      STEPS[word](t)
    else
      t:wait(word)
    end
  end
end

local function start(t)
  t:answer("http.post", {}, { status = 200 })
  SERVER_STEPS.follows(t:server "192.168.0.2:5432")
  SERVER_STEPS.follows(t:server "192.168.0.3:5432")
  t:load "stale_primary.lua"
  play(t, "10s =old")
end

local PROMOTION = " old:refuses 10s new:claims 10s =new "
local SPLIT_BRAIN = PROMOTION .. "old:claims 20s =new "
local OUTAGE = " new:refuses 30s = new:claims 5s =new "

local ROWS = {
  -- The clients wait for the successor.
  ["the successor is slow"] = SPLIT_BRAIN .. "new:hangs 6s = new:claims 5s =new",
  ["the successor is down for long"] = SPLIT_BRAIN .. OUTAGE,
  ["without fail_open"] = "no_fail_open" .. SPLIT_BRAIN .. OUTAGE,
  ["inside another policy"] = "wrap" .. SPLIT_BRAIN .. OUTAGE,
  ["the split brain has just begun"] = PROMOTION .. "old:claims 5s new:refuses 14s = new:claims 3s =new",
  ["the former primary restarts"] = SPLIT_BRAIN .. "new:refuses old:refuses 10s old:claims 30s =",
  ["the former primary is only resumed"] = SPLIT_BRAIN .. "old:maintenance 10s old:resume" .. OUTAGE,
  ["a third server is promoted"] = SPLIT_BRAIN .. "new:refuses 10s third:claims 5s =third third:refuses 30s =",
  ["a backup is promoted"] = "new_is_backup" .. SPLIT_BRAIN .. OUTAGE,
  ["a backup is promoted as the third"] = "third_is_backup" .. SPLIT_BRAIN .. "new:refuses 10s third:claims 5s =third",
  ["a reload"] = SPLIT_BRAIN .. "new:refuses 5s reload" .. OUTAGE,
  ["a restart"] = SPLIT_BRAIN .. "new:refuses 5s restart" .. OUTAGE,
  ["a reboot"] = SPLIT_BRAIN .. "new:refuses 5s reboot 1m" .. OUTAGE,
  ["the policy clears its store"] = SPLIT_BRAIN .. "clear_store" .. OUTAGE,
  ["the policy has filled its store"] = "fill_store" .. SPLIT_BRAIN .. OUTAGE,
  ["the policy does not see the records"] = SPLIT_BRAIN .. "lists_no_keys" .. OUTAGE,
  ["a closure"] = SPLIT_BRAIN .. "close new:refuses 10s reopen" .. OUTAGE,
  ["a reload between the promotion and the move"] = "new:claims 20s =old reload old:refuses 10s =new old:claims 20s" .. OUTAGE,
  ["a promotion during a restart"] = "old:refuses 10s new:claims restart 10s =new old:claims 20s" .. OUTAGE,

  -- The former primary takes over.
  ["the successor dies before the split brain is due"] = PROMOTION .. "old:claims 5s new:refuses 20s =old",
  ["the successor returns too briefly for a split brain"] = PROMOTION .. "old:claims 3s new:refuses 12s new:claims 3s new:refuses 20s =old",
  ["it is started after the successor has died"] = PROMOTION .. "new:refuses 5s old:claims 5s =old",
  ["it has been a replica"] = SPLIT_BRAIN .. "old:follows 10s new:refuses 5s old:claims 5s =old",
  ["it has been a replica by a second check"] = "second_check" .. SPLIT_BRAIN .. "old:follows 10s new:refuses 5s old:claims 5s =old",
  ["it was rebuilt in maintenance"] = SPLIT_BRAIN .. "old:maintenance old:follows 10s new:refuses old:claims 5s old:resume 5s =old",
  ["the successor is drained"] = SPLIT_BRAIN .. "new:drain 2s =old",
  ["the successor is given up"] = SPLIT_BRAIN .. "new:refuses 30s = new:maintenance 2s =old",
  ["the successor is demoted"] = SPLIT_BRAIN .. "new:follows 5s =old",
  ["the successor has weight 0"] = SPLIT_BRAIN .. "zero_weight 2s =old",
  ["the successor is removed"] = SPLIT_BRAIN .. "remove 5s =old",
  ["split-brain is silenced"] = "silence" .. SPLIT_BRAIN .. "new:refuses 5s =old",
  ["split-brain is silenced inside another policy"] = "wrap silence" .. SPLIT_BRAIN .. "new:refuses 5s =old",
  ["the operator's choice lasts"] = SPLIT_BRAIN .. "new:drain 2s new:resume 20s =old new:refuses 20s =old",
}

for name, story in pairs(ROWS) do
  test(name, function(t)
    start(t)
    play(t, story)
  end)
end

test("servers that all accept writes fail over back and forth", function(t)
  t:answer("http.post", {}, { status = 200 })
  t:load "stale_primary.lua"
  play(t, "third:refuses 10s =old old:refuses 5s =new old:claims 30s new:refuses 5s =old new:claims 30s old:refuses 5s =new")
end)

test("the page says how to give up the successor", function(t)
  local advice = "old may have missed the writes to new. Only if new is lost for good, run: luavs maintenance 192.168.0.2:5432"
  start(t)
  play(t, SPLIT_BRAIN .. "new:refuses 2m")
  t:expect_problem("service-affected", advice)
  t:expect_called("http.post", { body = advice })
end)
