local FIRST, ALL = { "web11", "web12", "web13" }, { "web11", "web12", "web13", "web21", "web22", "web23" }
local SHARED, ISOLATION = "192.168.5.5:80", "assuming the director lost its network"
local RESPONSE = { status = 200, body = "ok", text = "ok" }

local function start(t)
  t:server(SHARED):answers(RESPONSE)
  for _, name in ipairs(ALL) do t:server("192.168.0." .. name:sub(4) .. ":80"):answers(RESPONSE) end
  t:load "dependency.lua"
  t:wait "20s"
  t:expect("site1", FIRST)
end

local function expect_state(t, names, state)
  for _, name in ipairs(names) do assert(t:server(name).state == state, name .. " is not " .. state) end
end

local faults = {
  { "hangs", function(shared) shared:hangs() end },
  { "refuses", function(shared) shared:refuses() end },
  { "dies", function(shared) shared:dies() end },
  { "has no route", function(shared) shared:answers { body = "no route" } end },
}
for _, kind in ipairs { "http", "udp" } do
  for _, fault in ipairs(faults) do
    for _, fails_open in ipairs { "true", "false" } do
      test(("the dependency of check.%s %s, and fail_open is %s"):format(kind, fault[1], fails_open), function(t)
        t:env("CHECK", kind)
        t:env("FAIL_OPEN", fails_open)
        start(t)
        fault[2](t:server(SHARED))
        t:wait "6500ms"
        expect_state(t, ALL, "down")
        t:wait "1m"
        expect_state(t, ALL, "down")
        t:expect("site1", fails_open == "true" and FIRST or {})
        assert(not pcall(t.expect_logged, t, ISOLATION), "the servers have responded")
      end)
    end
  end
end

test("fail_open does not keep a server that dies while the dependency fails", function(t)
  t:env("FAIL_OPEN", "true")
  start(t)
  t:server(SHARED):answers { body = "no route" }
  t:wait "20s"
  t:server("web11"):dies()
  t:wait "20s"
  t:expect("site1", { "web12", "web13" })
end)
