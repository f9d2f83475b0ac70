local web = virtual_server "10.0.0.1:80" {
  name = "web",
  scheduler = "wrr",
  check = check.lua { initial = env.get "INITIAL", function(rs) return must(http.get("http://" .. rs.name .. "/")).ok end },
  servers_from = source.lua { id = "registry", every = "1s", function() return {} end },
  policy = nil, -- Tests replace this.
}

cron("0 0 29 2 *", { name = "deploy" }, roll {
  service = web, timeout = "3m",
  function(rs) must(exec.run { "restart", rs.name }) end,
})
