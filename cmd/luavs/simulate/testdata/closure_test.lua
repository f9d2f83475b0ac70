local both, sorry = { "web1", "web2" }, { "192.168.0.9:80" }

local function start(t, clock)
  t:clock("2026-06-07 " .. (clock or "12:00"))
  t:answer("http.get", {})
  t:load "closure.lua"
  t:wait "20s"
end

local function all(t, names, verb)
  for _, name in ipairs(names) do
    local server = t:server(name)
    server[verb](server)
  end
end

test("a window closes a site without a page, a remedy or a failover", function(t)
  start(t, "03:58:40")
  t:expect("web", both)
  t:wait "2m"
  t:expect("web", sorry)
  all(t, both, "dies")
  t:wait "1m"
  t:reload()
  t:wait "2m"
  t:expect("web", sorry)
  t:wait "70s"
  -- The servers need a little longer than the window, and do not start together.
  t:server("web1"):recovers()
  t:wait "20s"
  t:server("web2"):recovers()
  t:wait "1m"
  t:expect("web", both)
  t:expect_called("http.get", {}, 0)
end)

test("a fit function that counts servers stands aside until all of them are back", function(t)
  start(t)
  t:edit("quorum = 2, ", "")
  t:edit("web.has_quorum", "#web:up() >= 2")
  t:close "web"
  all(t, both, "refuses")
  t:wait "1m"
  t:reopen "web"
  t:server("web1"):recovers()
  t:wait "20s"
  t:expect("web", { "web1" })
  t:server("web2"):recovers()
  t:wait "1m"
  t:expect_called("http.get", { url = "unfit" }, 0)
end)

test("a start inside a window finds the site closed, and nothing else", function(t)
  start(t, "04:01")
  t:expect("web", sorry)
  t:expect("db", { "db1" })
  t:expect_no_problem "service-affected"
  t:edit('services = "web", ', "")
  t:wait "5s"
  t:expect("db", {})
  assert(t:server("front").state == "up")
end)

test("a site that stays down after its closure is paged for and repaired", function(t)
  start(t)
  t:close("web", { duration = "1m", why = "migration" })
  all(t, both, "refuses")
  t:wait "1m50s"
  t:expect_called("http.get", {}, 0)
  t:wait "2m"
  t:expect_called("http.get", { url = "page/problem" }, 1)
  t:expect_called("http.get", { url = "rebuild" })
end)

test("a job closes and reopens a site", function(t)
  start(t)
  t:store("wanted", "closed")
  t:wait "2m"
  t:expect("web", sorry)
  t:store("wanted", "open")
  t:wait "10s"
  t:expect("web", both)
  t:expect_called("http.get", {}, 0)
end)

test("the policy does not end the closure of an operator, who can end that of the policy", function(t)
  start(t)
  t:close "web"
  t:store("wanted", "open")
  t:wait "10s"
  t:expect("web", sorry)
  t:expect_logged "still closed by"
  t:store("wanted", "closed")
  t:wait "10s"
  t:store("wanted", "neither")
  t:reopen "web"
  t:wait "10s"
  t:expect("web", both)
end)

test("a policy function sees the end of a closure immediately", function(t)
  start(t)
  t:close "shop"
  t:wait "1s"
  t:expect("shop", sorry)
  t:reopen "shop"
  t:wait "3s"
  t:expect("shop", { "shop1" })
end)

test("policy.primary returns to its choice, even if another server starts first", function(t)
  start(t)
  t:close "db"
  all(t, { "db1", "db2" }, "refuses")
  t:wait "1m"
  t:server("db2"):recovers()
  t:wait "10s"
  t:reopen "db"
  t:wait "2s"
  t:server("db1"):recovers()
  t:wait "20s"
  t:expect("db", { "db1" })
end)

test("policy.primary does not wait long for a choice that stays down", function(t)
  start(t)
  t:close "db"
  t:server("db1"):refuses()
  t:wait "1m"
  t:reopen "db"
  t:wait "12s"
  t:expect("db", { "db2" })
end)
