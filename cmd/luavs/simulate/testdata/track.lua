vrrp "web" {
  interface = "eth0", id = 51, addresses = "203.0.113.10",
  track = {
    { check.exec { "/usr/local/bin/healthy" }, name = "script" },
    { check.http { port = 8080 }, name = "page" },
    { check.process { "haproxy", max = 2 }, weight = -20, name = "haproxy" },
    check.interface "eth2",
    { check.file { path = "/run/priority", want = "number", weight = 2 }, name = "file" },
    { check.ttl { ttl = "10s" }, name = "heartbeat" },
    { check.redis { port = 6379 }, name = "redis" },
  },
}
