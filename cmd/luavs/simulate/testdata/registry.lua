virtual_server "10.0.0.1:80" {
  name = "web", check = check.http {}, policy = policy.standard {},
  servers_from = source.consul { service = "web" },
}
on("down", function(ev) try(http.post("http://pager.example.org/" .. ev.server.ip)) end)
