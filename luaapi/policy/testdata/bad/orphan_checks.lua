local ready = check.http { path = "/ready" } -- want: check.http is not used: assign it to the field check of a virtual server
local used = check.tcp {}
check.tcp { port = 81 } -- want: check.tcp is not used
virtual_server "10.0.0.1:80" { check = { used }, real_server "192.168.0.1:80" }
