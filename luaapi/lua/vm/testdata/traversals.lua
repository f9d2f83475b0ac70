-- Traverses random tables while it deletes their entries, and prints what does not depend on the order of the keys.
-- The test makes collectgarbage wait, and drop dead keys meanwhile.

local seed = 1
local function random(n)
  seed = seed * 16807 % 2147483647
  return seed % n + 1
end

local kinds_of_key = {
  function(id) return "key " .. id end,
  function(id) return id + 0.5 end,
  function(id) return id + 1e9 end,
  function(id) return 1 - id end,
  function(id) return id end,
  function() return {} end,
  function(id) return function() return id end end,
}

local function with_pairs(t, visit)
  for key, id in pairs(t) do
    if visit(id) then t[key] = nil end
    collectgarbage()
  end
end

-- Returns a traversal that keeps its key only in a function that hide returns.
local function with_next(hide, is_alone)
  return function(t, visit)
    local function step(reveal)
      local key, id = next(t, reveal())
      if key == nil then return nil end
      if visit(id) then t[key] = nil end
      return hide(key)
    end
    local reveal = function() return nil end
    while reveal do
      reveal = step(reveal)
      if not is_alone then next(t) end
      collectgarbage()
    end
  end
end

local traversals = {
  with_pairs,
  function(t, visit) assert(pcall(with_pairs, t, visit)) end,
  function(t, visit)
    local step = coroutine.wrap(function()
      for key, id in pairs(t) do
        if visit(id) then t[key] = nil end
        coroutine.yield(true)
      end
    end)
    while step() do collectgarbage() end
  end,
  with_next(function(key) return function() return key end end),
  with_next(function(key) return coroutine.wrap(function() return key end) end),
  with_next(function(key)
    local record = { cursor = key }
    return function() return record.cursor end
  end),
  with_next(function(key)
    local set = { [key] = true }
    return function() return (next(set)) end
  end),
  with_next(function(key)
    if type(key) ~= "number" then return function() return key end end
    local text = tostring(key)
    return function() return tonumber(text) end
  end, true),
}

for case = 1, 100 do
  local t, last = {}, 0
  for _ = 1, 3 do
    for _ = 1, random(20) do
      last = last + 1
      t[kinds_of_key[random(#kinds_of_key)](last)] = last
    end

    -- Some entries are deleted at their visit, and others during the first visit of all.
    local own, other, visited, visits = random(3), random(5) + 1, {}, 0
    traversals[random(#traversals)](t, function(id)
      visits = visits + 1
      assert(visits <= last, "the traversal does not end")
      if visits > 1 or id % other ~= 0 then visited[#visited + 1] = id end
      for key, value in pairs(t) do
        if value % other == 0 then t[key] = nil end
      end
      return id % own == 0
    end)
    table.sort(visited)
    print(case, table.concat(visited, " "))
  end
end
