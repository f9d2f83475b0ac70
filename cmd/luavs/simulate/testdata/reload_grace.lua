limits { reload_grace = "5m" }

cron("0 3 * * *", { name = "backup" }, function()
  sleep(store.get "takes")
  store.set("finished by", "old code")
end)
