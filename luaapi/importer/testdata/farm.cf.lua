-- all sites
-- testdata/farm.cf:4: autoreload: LuaVS always reloads a policy that has changed

-- the shop
virtual_server "10.0.3.1:80" {
  name = "shop",
  scheduler = "wrr",
  persistence = 600,
  persistence_netmask = "255.255.255.0",
  check = check.http {
    host = "shop.example.org",
    path = "/index.html",
    body_match = "web[1]",
    body_limit = 16777216,
    timeout = "3s",
    rules = "ldirectord",
    every = "1s",
  },
  policy = policy.ldirectord { fallback = { "192.168.31.103:80", forward = "dr" } },
  -- the new one
  real_server "192.168.31.101:80" { weight = 3, upper_threshold = 20, lower_threshold = 10 },
  real_server "192.168.31.102:80",
}

virtual_server "10.0.3.2:80" {
  scheduler = "sh",
  scheduler_flags = {},
  forward = "dr",
  check = check.tcp { timeout = "3s", rules = "ldirectord", every = "1s" },
  policy = policy.ldirectord { fallback = { "192.168.31.103:80", forward = "dr" } },
  real_server "192.168.31.101:80" { weight = 2 },
  real_server "192.168.31.102:80" { weight = 2 },
}

virtual_server "10.0.3.3:8080" {
  scheduler = "wrr",
  check = check.http {
    path = "/a",
    body_match = "web2",
    body_limit = 16777216,
    timeout = "3s",
    rules = "ldirectord",
    every = "1s",
  },
  policy = policy.ldirectord {
    quiescent = true,
    fallback = { "192.168.31.103:8080", forward = "dr" },
  },
  real_server "192.168.31.101:80",
  real_server "192.168.31.102:80" {
    check = check.http {
      path = "/b",
      body_match = "web2",
      body_limit = 16777216,
      timeout = "3s",
      rules = "ldirectord",
      every = "1s",
    },
  },
}

virtual_server "10.0.3.4:81" {
  scheduler = "wrr",
  check = check.tcp { timeout = "3s", rules = "ldirectord", every = "1s" },
  policy = policy.ldirectord {
    quiescent = true,
    fallback = { "192.168.31.103:81", forward = "dr" },
  },
  real_server "192.168.31.101:81",
}

virtual_server "10.0.3.5:53" {
  protocol = "udp",
  scheduler = "wrr",
  one_packet = true,
  forward = "tunnel",
  policy = policy.ldirectord {
    quiescent = true,
    fallback = { "192.168.31.103:53", forward = "dr" },
  },
  real_server "192.168.31.101:53",
}

virtual_server {
  fwmark = 13,
  scheduler = "wrr",
  forward = "dr",
  check = check.http {
    path = "/",
    method = "HEAD",
    port = 80,
    timeout = "3s",
    rules = "ldirectord",
    every = "1s",
  },
  policy = policy.ldirectord {
    quiescent = true,
    fallback = { "192.168.31.103:0", forward = "dr" },
  },
  real_server "192.168.31.101:0",
}

virtual_server "10.0.3.6:443" {
  scheduler = "wrr",
  check = check.exec {
    "/bin/false",
    convention = "ldirectord",
    timeout = "3s",
    rules = "ldirectord",
    every = "1s",
  },
  policy = policy.ldirectord { fallback = { "192.168.31.103:8443", forward = "nat" } },
  real_server "192.168.31.101:443",
}

virtual_server "10.0.3.7:7000" {
  scheduler = "wrr",
  forward = "dr",
  check = check.tcp {
    send = "GET / HTTP/1.0\n\n",
    expect_match = "(?m)^web1",
    port = 80,
    timeout = "3s",
    rules = "ldirectord",
    every = "1s",
  },
  policy = policy.ldirectord {
    quiescent = true,
    fallback = { "192.168.31.103:7000", forward = "dr" },
  },
  real_server "192.168.31.101:7000",
  real_server "192.168.31.102:7000",
}

-- testdata/farm.cf:54: without a service, ldirectord does not check these servers; check =
-- check.tcp {} would
-- testdata/farm.cf:54: quiescent: LuaVS removes such a server instead of keeping it at weight 0,
-- because persistence would return its clients to it; to keep it, set
-- net.ipv4.vs.expire_quiescent_template=1
virtual_server "[fd00:3::1]:9000" {
  scheduler = "wrr",
  persistence = 60,
  persistence_netmask = 64,
  forward = "dr",
  policy = policy.ldirectord { quiescent = true },
  real_server "[fd00:99::2]:9000",
}
