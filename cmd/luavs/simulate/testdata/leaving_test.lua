-- Does a server that fails keep its connections?

local NAME = 'name = "web",'

local function says_503(server) server:answers { status = 503 } end
local function freezes(server) server:hangs() end

-- Edits the policy, and lets a server with connections fail.
local function fail(t, how, old, new)
  t:load "leaving.lua"
  if old then t:edit(old, new) end
  t:wait "10s"
  t:server("a"):connections(3)
  how(t:server "a")
  t:wait "4s"
end

local function expect_cut_off(t) t:expect_logged "- tcp 10.0.0.1:80 -> 192.168.0.1:80" end

for name, edit in pairs {
  ["the plain check"] = {},
  ["a check that names the clients' port"] = { "fall = 1", "fall = 1, port = 80" },
  ["a built-in policy"] = { NAME, NAME .. "policy = policy.standard {}," },
} do
  test("a web server finishes its requests with " .. name, function(t)
    fail(t, says_503, edit[1], edit[2])
    t:wait "10s"
    t:expect("web", { a = 0, "b" })
    t:wait "3s"
    expect_cut_off(t)
  end)
end

for name, edit in pairs {
  ["a check on another port"] = { "fall = 1", "fall = 1, port = 8008" },
  ["drain = 0"] = { NAME, NAME .. "drain = 0," },
  ["persistence"] = { NAME, NAME .. 'persistence = "5m",' },
} do
  test("it is cut off with " .. name, function(t)
    fail(t, says_503, edit[1], edit[2])
    expect_cut_off(t)
  end)
end

test("a frozen server is cut off when its backup takes over", function(t)
  fail(t, freezes, NAME, NAME .. 'policy = policy.standard { backups = { "192.168.0.2:80" } },')
  expect_cut_off(t)
end)

for _, status in ipairs { 500, 502, 504 } do
  test("a web server that responds with " .. status .. " is cut off", function(t)
    fail(t, function(server) server:answers { status = status } end)
    expect_cut_off(t)
  end)
end
