
virtual_server "10.0.0.1:80" {
  real_server "192.168.0.1:80" { name = "web1", check = check.combine {
    check.ttl { ttl = "1h" },
    function(results) return results[1].state == "up" end,
  } },
}
alert "early" { function(is_firing) return is_firing or os.date "!%Y %H:%M" < "2000 00:03" end }
notify.call { name = "pager", function() return true end }
