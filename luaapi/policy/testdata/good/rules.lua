virtual_server "10.0.0.1:80" {
  check = {
    check.tcp { rules = "haproxy" },
    check.tcp { rules = "keepalived" },
    check.http { rules = "keepalived" },
    check.exec { "true", rules = "keepalived" },
    check.tcp { rules = "ldirectord" },
    -- what is written beside it holds, and the rest fits it
    check.http { rules = "keepalived", every = "2s", rise = 3, initial = "down" },
    check.tcp { rules = "keepalived", cron = "@hourly" },
    check.tcp { rules = "haproxy", every = "10s" },
    -- a timeout may be longer than the interval
    check.tcp { rules = "keepalived", every = "2s" },
    check.tcp { every = "1s", timeout = "3s", downinter = "2s" },
    -- one that negotiates has more time in ldirectord, and follows redirects
    check.dns { rules = "ldirectord" },
    check.tcp { rules = "ldirectord", expect = "ready" },
    check.http { rules = "ldirectord" },
    check.http { rules = "ldirectord", status = 302 },
    -- httpchk accepts redirects as they are
    check.http { rules = "haproxy" },
    check.http { rules = "haproxy", status = 200 },
  },
  real_server "192.168.0.1:80",
}
