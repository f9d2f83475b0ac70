virtual_server "10.0.0.1:5432" {
  name = "db",
  check = check.postgresql { role = "primary", every = "1s" },
  policy = policy.primary {},
  fail_open = true,
  real_server "192.168.0.1:5432" { name = "old" },
  real_server "192.168.0.2:5432" { name = "new" },
  real_server "192.168.0.3:5432" { name = "third" },
}

notify.call { services = "*", min_severity = "critical", function(m)
  http.post("http://192.0.2.1/page", { json = m })
end }
