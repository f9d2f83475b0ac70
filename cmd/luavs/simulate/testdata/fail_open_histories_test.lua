-- These stories play every history of two servers, and verify that fail_open never makes a choice that another would
-- beat. Where each choice is a bet, they accept any; the other stories of fail_open say which bets LuaVS makes.

local SORRY = "192.168.0.9:80"

-- A sorry server is worth more to a client than an error, and much less than being served.
local SORRY_WORTH = 0.1

-- A look is what a check can see of a server. Some hide two conditions: a wrong response comes from a broken health
-- page or a broken server, and a late one from a slow or a frozen server. The field `serves` has each possibility.
local LOOKS = {
  { name = "healthy", serves = { 1 }, begin = function(server) server:recovers() end },
  { name = "wrong", serves = { 0, 1 }, begin = function(server) server:answers { status = 500 } end },
  { name = "late", serves = { 0, 1 }, begin = function(server) server:hangs() end },
  { name = "refusing", serves = { 0 }, begin = function(server) server:refuses() end },
  { name = "silent", serves = { 0 }, begin = function(server) server:dies() end },
}

local LIVES = {}
for _, past in ipairs(LOOKS) do
  for _, present in ipairs(LOOKS) do LIVES[#LIVES + 1] = { past = past, present = present } end
end

local function address(place, life) return ("192.168.%d.%d:80"):format(place, life) end

-- Returns the share of clients that a rotation serves, for each way in which the two servers may really be.
local function shares_of(rotation, first, second)
  local shares = {}
  for _, first_serves in ipairs(LIVES[first].present.serves) do
    for _, second_serves in ipairs(LIVES[second].present.serves) do
      local worth = { [address(1, first)] = first_serves, [address(2, second)] = second_serves, [SORRY] = SORRY_WORTH }
      local share = 0
      for _, addr in ipairs(rotation) do share = share + worth[addr] / #rotation end
      shares[#shares + 1] = share
    end
  end
  return shares
end

-- One rotation beats another if it is never worse, and sometimes better.
local function beats(shares, others)
  local is_better = false
  for i, share in ipairs(shares) do
    if share < others[i] then return false end
    is_better = is_better or share > others[i]
  end
  return is_better
end

local function expect_unbeaten(chosen, first, second, has_sorry)
  local a, b = address(1, first), address(2, second)
  for _, other in ipairs { { a }, { b }, { a, b }, has_sorry and { SORRY } or nil } do
    if beats(shares_of(other, first, second), shares_of(chosen, first, second)) then
      error(("%s was %s and is %s, and %s was %s and is %s: got { %s }, but { %s } is better"):format(
        a, LIVES[first].past.name, LIVES[first].present.name, b, LIVES[second].past.name, LIVES[second].present.name,
        table.concat(chosen, ", "), table.concat(other, ", ")))
    end
  end
end

local function play(t, phase, duration)
  for number, life in ipairs(LIVES) do
    for place = 1, 2 do life[phase].begin(t:server(address(place, number))) end
  end
  t:wait(duration)
end

for site, sorry_server in pairs { ["without a sorry server"] = "", ["with a sorry server"] = SORRY } do
  -- Servers that fail 30 seconds apart have failed together, and those that fail two minutes apart have not.
  for _, length_of_past in ipairs { "30s", "2m" } do
    test(("no choice beats that of fail_open %s, after a past of %s"):format(site, length_of_past), function(t)
      t:env("LIVES", tostring(#LIVES))
      t:env("SORRY", sorry_server)
      t:load "fail_open_histories.lua"
      t:wait "10s"
      play(t, "past", length_of_past)
      play(t, "present", "100s")
      t:run "record"
      local rotations = t:stored "rotations"
      for first = 1, #LIVES do
        for second = first, #LIVES do
          expect_unbeaten(rotations[("tcp 10.0.%d.%d:80"):format(first, second)], first, second, sorry_server ~= "")
        end
      end
    end)
  end
end
