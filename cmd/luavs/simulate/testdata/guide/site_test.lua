test("a failed server leaves, unless all fail", function(t)
  t:load "site.lua"
  t:expect("web", { web1 = 3, web2 = 1, web3 = 1 }, { within = "10s" })
  t:server("web1"):answers { status = 503 }
  t:expect("web", { "web2", "web3" }, { within = "10s" })
  t:server("web2"):answers { status = 503 }
  t:server("web3"):answers { status = 503 }
  t:wait "20s"
  t:expect("web", { "web1", "web2", "web3" })
end)

-- Loads the site with a job that copies what a policy would read of web1 into the store.
local function watch_web1(t)
  t:load "site.lua"
  t:edit('virtual_server "10.0.0.1:80" {', [[
    local web
    every("1s", function()
      local rs = web:find "web1"
      store.set("seen", { since = rs.since, rate = rs.stats.connection_rate })
    end)
    web = virtual_server "10.0.0.1:80" {]])
  t:wait "40s" -- A job waits for counters during the first 30 s.
end

test("since survives a reload and a restart, but not a drain", function(t)
  watch_web1(t)
  t:server("web1"):refuses()
  t:wait "2m"
  t:reload()
  t:restart()
  t:wait "40s"
  assert(t:stored("seen").since > 120)
  t:server("web1"):drain "repair"
  t:wait "5s"
  assert(t:stored("seen").since <= 5)
end)

test("stats are 0 while the server is out of the table", function(t)
  watch_web1(t)
  t:server("web1"):stats { connection_rate = 100 }
  t:wait "10s"
  assert(t:stored("seen").rate == 100)
  t:server("web1"):answers { status = 503 }
  t:wait "20s"
  assert(t:stored("seen").rate == 0)
end)
