virtual_server "10.0.0.1:80" {
  # the old box, which we don't need -- want: `#` does not begin a comment in Lua (a comment begins with `--`)
  real_server "192.168.0.1:80", # web1 -- want: `#` does not begin a comment
  ! as in keepalived -- want: `!` does not begin a comment
  real_server "192.168.0.2:80" { weight = 1 + # servers },
}
