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

-- The causes follow the table "When a server leaves" in docs/reference/virtual-servers.md.

local SERVER_A = 'real_server "192.168.0.1:80" { name = "a" },'
local DRAIN, UNLIMITED = 40, math.huge
local TOLERANCE = 2 -- seconds, for the next check or poll

local function listed(fields)
  local entry = '{ addr = "192.168.0.1", name = "a", ' .. fields .. " }"
  return "servers_from = source.lua { function() return { " .. entry .. " } end },"
end

local function set(field) return function(t) t:edit(NAME, NAME .. field) end end
local function list(fields) return function(t) t:edit(SERVER_A, listed(fields)) end end
local function call(method) return function(t) t:server("a")[method](t:server "a") end end

-- Each has the seconds of a web server, of another server, and of a web server with a drain time.
local causes = {
  { "dies", call "dies", 0, 0, 0 },
  { "refuses", call "refuses", 15, 0, 15 },
  { "is removed", function(t) t:edit(SERVER_A, "") end, 30, 0, DRAIN },
  { "is listed in maintenance", list 'state = "maintenance"', 30, 0, DRAIN },
  { "is not selected", set 'policy = function(vs) return { vs:find "b" } end,', 30, 30, DRAIN },
  { "fails in its registry", list 'state = "drain", failing = true', UNLIMITED, UNLIMITED, DRAIN },
  { "is drained", call "drain", UNLIMITED, UNLIMITED, DRAIN },
  { "is in maintenance", call "maintenance", 0, 0, DRAIN },
  { "is closed", function(t) t:close "web" end, 0, 0, DRAIN },
}

local function expect_time(name, prepare, leave, seconds)
  test(name, function(t)
    t:load "leaving.lua"
    prepare(t)
    t:wait "3s"
    local connection = t:connect("web", { server = "a" })
    leave(t)
    if seconds > 0 then
      t:wait(math.min(seconds - 1, DRAIN))
      assert(not connection.cut, "the connection was cut too early")
    end
    if seconds < UNLIMITED then
      t:wait(1 + TOLERANCE)
      assert(connection.cut, "the connection was not cut in time")
    end
  end)
end

for _, cause in ipairs(causes) do
  local what, leave, of_web_server, of_other_server, with_drain = unpack(cause)
  expect_time("a web server that " .. what, function() end, leave, of_web_server)
  expect_time("another server that " .. what, function(t) t:edit("check.http", "check.tcp") end, leave, of_other_server)
  expect_time("a server with drain that " .. what, set("drain = " .. DRAIN .. ","), leave, with_drain)
end
