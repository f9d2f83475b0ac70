monitor "shop" { critical = true, check = check.tcp { every = "1s", fall = 1, rise = 1 }, real_server "192.168.0.1:80" { name = "front" } }

notify.webhook { url = "https://pager.test/", batch = 1, min_severity = "critical" }
notify.webhook { url = "https://all.test/", batch = 1 }
