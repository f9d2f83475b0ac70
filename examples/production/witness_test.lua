local trigger = { url = "pagerduty", body = '"trigger"' }
local resolve = { url = "pagerduty", body = '"resolve"' }
local page, failure = { body = "the real page" }, { status = 500 }

-- Lets port 443 give these responses in turn.
local function respond(t, responses)
  local turn = 0
  t:answer("http.get", { url = "https://" }, function()
    turn = turn % #responses + 1
    return responses[turn]
  end)
end

local function start(t)
  t:file("secrets.yaml", "{ pager_url: 'https://pagerduty.test/', pager_key: KEY, chat_url: 'https://chat.test/' }")
  t:answer("http.get", {}, page)
  t:load "witness.lua"
  t:edit("local marker ", 'local marker = "the real page" --') -- whichever you have chosen
  t:edit("local reference ", 'local reference = "http://reference.test/" --')
  t:wait "2m"
end

for name, responses in pairs {
  ["a site that refuses connections"] = { "refuses" },
  ["a site that hangs"] = { "hangs" },
  ["the sorry page"] = { { status = 503, body = page.body } },
  ["a sorry server with status 200"] = { { body = "We will be back soon" } },
  ["a site that fails two requests of three"] = { page, failure, "hangs" },
} do
  test(name .. " pages once, and is resolved", function(t)
    start(t)
    respond(t, responses)
    t:wait "45s"
    t:expect_called("http.post", trigger, 1)
    t:reload()
    t:wait "1m"
    t:restart()
    t:wait "2m"
    t:reboot()
    t:wait "2m"
    t:expect_called("http.post", resolve, 0)

    respond(t, { page })
    t:wait "1m"
    t:expect_called("http.post", trigger, 1)
    t:expect_called("http.post", resolve, 1)
  end)
end

test("an outage stays open while nearly half of the requests fail", function(t)
  start(t)
  respond(t, { failure })
  t:wait "1m"
  respond(t, { page, failure, page, failure, page })
  t:wait "3m"
  t:expect_called("http.post", trigger, 1)
  t:expect_called("http.post", resolve, 0)
end)

test("a failover wakes nobody", function(t)
  start(t)
  respond(t, { "hangs" })
  t:wait "15s"
  respond(t, { page })
  t:wait "2m"
  t:expect_called("http.post", {}, 0)
end)

test("one dead server among slow ones wakes nobody", function(t)
  start(t)
  local slow = { body = page.body, after = "3s" }
  respond(t, { slow, slow, "hangs" })
  t:wait "5m"
  t:expect_called("http.post", {}, 0)
end)

test("an outage that keeps returning pages each time", function(t)
  start(t)
  for _ = 1, 6 do
    respond(t, { failure })
    t:wait "1m"
    respond(t, { page })
    t:wait "2m"
  end
  t:expect_called("http.post", trigger, 6)
  t:expect_called("http.post", resolve, 6)
end)

test("an outage is delivered late if the pager was down all along", function(t)
  start(t)
  t:answer("http.post", { url = "pagerduty" }, { status = 503 })
  respond(t, { failure })
  t:wait "2m"
  respond(t, { page })
  t:wait "3m"
  t:answer("http.post", { url = "pagerduty" }, { status = 202 })
  t:wait "35s"
  t:expect_called("http.post", resolve, 1)
end)

for _, fault in ipairs { "hangs", "refuses" } do
  test("an uplink that " .. fault .. " is told only to the chat", function(t)
    start(t)
    t:answer("http.get", {}, fault)
    t:wait "5m"
    t:answer("http.get", {}, page)
    t:wait "2m"
    t:expect_called("http.post", { url = "chat", body = "cannot reach its reference" }, 1)
    t:expect_called("http.post", { url = "pagerduty" }, 0)
    t:expect_no_problem()
  end)
end

test("a dead reference neither resolves an outage nor keeps it open", function(t)
  start(t)
  respond(t, { failure })
  t:wait "1m"
  t:answer("http.get", { url = "reference" }, "hangs")
  t:wait "3m"
  t:expect_called("http.post", resolve, 0)
  respond(t, { page })
  t:wait "2m"
  t:expect_called("http.post", resolve, 1)
  t:expect_problem("server-degraded", "cannot reach its reference")
end)

test("a site that responds with errors pages although the reference is dead", function(t)
  start(t)
  t:answer("http.get", { url = "reference" }, "hangs")
  respond(t, { failure })
  t:wait "1m"
  t:expect_called("http.post", trigger, 1)
end)
