for how, want in pairs { hangs = "up", refuses = "down", dies = "down" } do
  test("a UDP server that need not reply is " .. want .. " if it " .. how, function(t)
    t:load "syslog.lua"
    t:wait "5s"
    local server = t:server "log1"

    server[how](server)
    t:wait "30s"

    assert(server.state == want, "got " .. server.state .. ", want " .. want)
  end)
end
