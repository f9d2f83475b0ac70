every("1m", function()
  store.set("share", 100 / #web:up()) -- bug
  -- fix: store.set("share", 100 / math.max(1, #web:up()))
end)
