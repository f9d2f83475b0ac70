local vip, docker = "10.0.0.1:80", { socket = "/run/docker.sock", url = "/containers/web1/json" }

test("only Docker's own answer takes a container out", function(t)
  t:allow_raised_errors()
  t:answer("http.get", docker, { json = { State = { Status = "running", Running = true } } })
  t:load "socket.lua"
  t:expect(vip, { "web1" }, { within = "10s" })
  for _, failure in ipairs { "refuses", "hangs", { status = 500 } } do
    t:answer("http.get", docker, failure)
    t:wait "1m"
    t:expect(vip, { "web1" })
  end
  t:answer("http.get", docker, { json = { State = { Status = "paused", Running = true } } })
  t:expect(vip, {}, { within = "20s" })
end)
