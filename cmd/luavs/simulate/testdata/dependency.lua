-- Six servers, whose checks have a function that also asks a shared service.
local function evaluate()
  local reply = must(http.get "http://192.168.5.5:80/")
  -- No mock has the cause "unreachable", so a body stands for it.
  try(reply.body ~= "no route", "no route to host", "unreachable")
  return true
end

virtual_server "10.0.0.2:80" { real_server "192.168.5.5:80" }

isolation { hold = "10s" }

for site = 1, 2 do
  local fields = {
    name = "site" .. site,
    fail_open = env.get "FAIL_OPEN" == "true",
    check = check[env.get("CHECK", "http")] { every = "2s", timeout = "4s", fall = 1, evaluate },
  }
  for n = 1, 3 do fields[n] = real_server("192.168.0." .. site .. n .. ":80") { name = "web" .. site .. n } end
  virtual_server("10.0.0.1:8" .. site)(fields)
end
