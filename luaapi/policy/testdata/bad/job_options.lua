every("1m", { name = "a" }, print)
every("1m", { name = "a" }, print) -- want: another job is already named "a"
every("1m", { name = "a\n" }, print) -- want: printable characters
every("1m", { name = ("é"):rep(100) }, print)
every("1m", { name = ("a"):rep(101) }, print) -- want: up to 100 printable
every("1m", { jitter = "2m" }, print) -- want: is not shorter than
every("1m", { catchup = "1h" }, print) -- want: did you mean "catch_up"
cron("@daily", { timezone = "Mars" }, print) -- want: unknown time zone "Mars"
cron("CRON_TZ=UTC @daily", { timezone = "UTC" }, print) -- want: cannot be combined with CRON_TZ
cron("@daily", {}) -- want: want a function
cron("10~30 3 * * *", { once = true }, print) -- want: cannot be combined with "~"
