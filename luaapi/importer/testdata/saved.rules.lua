virtual_server "10.0.1.1:80" {
  scheduler = "wrr",
  persistence = 300,
  persistence_netmask = "255.255.255.0",
  real_server "192.168.31.102:8080" { weight = 3, upper_threshold = 100, lower_threshold = 50 },
  real_server "192.168.31.101:80" { weight = 0, forward = "dr" },
}

virtual_server "10.0.1.1:53" {
  protocol = "udp",
  scheduler = "sh",
  scheduler_flags = {},
  one_packet = true,
  forward = "dr",
  -- testdata/saved.rules:5: localhost is 127.0.0.1 now; the policy contains this fixed address; use
  -- source.dns to follow changes in DNS
  real_server "127.0.0.1:53",
}

virtual_server "[fd00:1::1]:443" {
  scheduler = "mh",
  scheduler_flags = { "mh-fallback", "mh-port" },
  persistence = 60,
  persistence_netmask = 64,
  forward = "tunnel",
  real_server "[fd00:99::2]:443" { tunnel = { type = "gue", port = 6080, checksum = "csum" } },
}

virtual_server {
  fwmark = 11,
  family = "inet6",
  scheduler = "lc",
  forward = "dr",
  real_server "[fd00:99::2]:0" { weight = 2 },
}
