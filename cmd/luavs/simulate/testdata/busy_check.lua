-- Its check makes as many calls in two minutes as an ordinary site does in a day.
virtual_server "10.0.0.1:80" {
  real_server "192.168.0.1:80",
  check = check.lua { every = "1s", function(rs)
    for _ = 1, 1000 do
      icmp.ping(rs.ip)
      sleep(0)
    end
    return true
  end },
}
on("start", function() exec.run { "reboot" } end)
