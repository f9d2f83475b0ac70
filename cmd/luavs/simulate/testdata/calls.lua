virtual_server "10.0.0.1:80" {
  name = "all",
  real_server "192.168.0.1:6379" { name = "redis", check = check.redis {} },
  real_server "192.168.0.2:53" { name = "dns", check = check.dns { name = "example.org", type = "A", answer = "192.0.2.1" } },
  real_server "192.168.0.3:80" { name = "grpc", check = check.grpc {} },
  real_server "192.168.0.4:80" { name = "udp", check = check.udp { send = "ping", expect = "pong" } },
  real_server "192.168.0.5:80" { name = "tls", check = check.tls { expect = "OK", roots = "/etc/luavs/no-such.pem" } },
  real_server "192.168.0.6:80" { name = "exec", check = check.exec { "/no/such/program" } },
  real_server "192.168.0.7:80" { name = "icmp", check = check.icmp {} },
  real_server "192.168.0.8:80" { name = "mysql", check = check.mysql {} },
  real_server "192.168.0.9:80" { name = "lua", check = check.lua { function(rs) return try(http.get("http://" .. rs.addr)):json().ready end } },
}

file.watch("/etc/luavs/go", function(path)
  local conn, socket = try(tls.connect "db.example.org:99"), try(udp.connect "192.0.2.1:7")
  local greeting = try(conn:receive "line")
  try(conn:send "who\n")
  try(socket:send "ping")
  print(table.concat({
    env.get "SITE", try(file.read(path)), greeting, try(conn:receive "all"), (try(socket:receive())),
    try(dns.lookup("_a._tcp.example.org", { type = "SRV" }))[1].port, try(icmp.ping "192.0.2.1").received,
    math.ceil(try(tls.inspect "example.org:443").days_left), try(exec.shell "uptime").code, os.date "%H:%M",
  }, " "))
end)
