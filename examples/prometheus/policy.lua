-- Service discovery from a file_sd file of Prometheus:
--
--   [{"targets": ["192.168.0.1:9100", "192.168.0.2:9100"], "labels": {"job": "web"}}]
--
-- The targets have the port of their exporter, so the policy sets that of the web server.
virtual_server "10.0.0.1:80" {
  name = "web",
  check = check.http { path = "/healthz" },
  drain = "2m",
  servers_from = source.file { path = "/etc/prometheus/targets/nodes.json", tags = { job = "web" }, port = 80 },
}
