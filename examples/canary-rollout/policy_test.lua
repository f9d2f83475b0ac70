local at_5  = { web1 = 19, web2 = 19, canary = 2 }
local at_25 = { web1 = 3, web2 = 3, canary = 2 }
local at_50 = { web1 = 1, web2 = 1, canary = 2 }

-- Makes Prometheus report an error ratio, or no data.
local function error_ratio(t, ratio, warnings)
  local result = json.array { ratio and { metric = {}, value = { 0, ratio } } }
  t:answer("http.get", { url = "/api/v1/query" }, {
    json = { status = "success", data = { resultType = "vector", result = result }, warnings = warnings },
  })
end

test("a good canary advances every ten minutes, not counting downtime", function(t)
  error_ratio(t, "0.001")
  t:load "policy.lua"
  t:wait "6m"
  t:restart "1h"
  t:wait "2m"
  t:expect("shop", at_5)
  t:wait "3m"
  t:expect("shop", at_25)
  t:wait "30m"
  t:expect("shop", at_50)
end)

test("a bad canary stays rolled back until the next release", function(t)
  t:store("rollout v2", { good_minutes = 10 })
  t:load "policy.lua"
  error_ratio(t, "0")
  t:expect("shop", at_25, { within = "5s" })
  t:never_empty "shop"
  error_ratio(t, "0.3")
  t:expect("shop", { "web1", "web2" }, { within = "61s" })
  error_ratio(t, "0")
  t:restart()
  t:wait "15m"
  t:expect("shop", { "web1", "web2" })
  t:reboot "5m"
  t:wait "15m"
  t:expect("shop", { "web1", "web2" })
  t:edit('"v2"', '"v3"')
  t:expect("shop", at_5, { within = "5s" })
end)

test("the canary can be deleted after a rollback", function(t)
  t:store("rollout v2", { good_minutes = 0, rolled_back = true })
  t:load "policy.lua"
  t:edit('real_server "192.168.0.3:80"', "--")
  t:wait "2m"
  t:expect("shop", { "web1", "web2" })
  t:expect_no_problem()
end)

test("after a rollback, the canary serves again once it loses its tag", function(t)
  t:store("rollout v2", { good_minutes = 0, rolled_back = true })
  t:load "policy.lua"
  t:edit(", tags = { canary = true }", "")
  t:expect("shop", { "web1", "web2", "canary" }, { within = "10s" })
end)

for name, case in pairs {
  ["Prometheus is down"]         = { function(t) t:answer("http.get", {}, "refuses") end, error = "refused" },
  ["Prometheus has no data"]     = { function(t) error_ratio(t, nil) end, error = "no data" },
  ["the result is partial"]      = { function(t) error_ratio(t, "0", { "no store" }) end, error = "no store" },
  ["the canary has no requests"] = { function(t) error_ratio(t, "NaN") end, error = "no data" },
} do
  test("the rollout pauses while " .. name, function(t)
    case[1](t)
    t:load "policy.lua"
    t:wait "15m"
    t:expect("shop", at_5)
    error_ratio(t, "0")
    t:wait "11m"
    t:expect("shop", at_25)
    t:expect_error(case.error)
  end)
end
