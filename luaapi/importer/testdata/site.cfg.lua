-- servers register themselves
-- testdata/site.cfg:2: mode http: all requests on a connection now go to the same server
-- testdata/site.cfg:3: timeout server: IPVS does not close idle connections, but forgets them after
-- 15 minutes; the built-in proxy closes idle connections only with ipvs.timeouts { tcp = 900 },
-- which applies to all virtual servers (docs/migration/haproxy.md)
virtual_server "10.0.6.1:80" {
  name = "shop",
  scheduler = "wrr",
  check = check.http {
    method = "GET",
    path = "/health",
    version = "1.0",
    rules = "haproxy",
    every = "2s",
  },
  sorry_redirect = "https://status.example.org/",
  policy = policy.haproxy {},
}

virtual_server "10.0.6.1:8983" {
  name = "search",
  scheduler = "wrr",
  check = check.http {
    method = "GET",
    path = "/ping",
    version = "1.0",
    body_match = "(OK|ready)",
    status = "200-599",
    body_limit = 16384,
    rules = "haproxy",
    every = "2s",
  },
  policy = policy.haproxy {},
  real_server "192.168.0.1:8983" { name = "s1" },
}

-- testdata/site.cfg:16: backend queues: no frontend uses it, so its servers are only checked
monitor "queues" {
  check = check.tcp { rules = "haproxy", every = "2s" },
  real_server "192.168.0.5:5672" { name = "q1" },
  real_server "192.168.0.6:5672" {
    name = "q2",
    check = check.tcp { port = 15672, rules = "haproxy", every = "2s" },
  },
}

