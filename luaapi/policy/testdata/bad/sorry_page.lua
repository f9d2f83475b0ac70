virtual_server "10.0.0.1:80" {
  sorry_page = "none.html", -- want: no such file: none.html
  real_server "192.168.0.1:80",
}
virtual_server "10.0.0.2:80" {
  sorry_page = "/etc/passwd", -- want: /etc/passwd is not beside the policy: put it into
  real_server "192.168.0.1:80",
}
virtual_server "10.0.0.3:80" {
  sorry_redirect = "status.example.org", -- want: want the full URL of a page, such as "https://status.example.org/"
  real_server "192.168.0.1:80",
}
virtual_server "10.0.0.4:80" {
  sorry_redirect = "https://status.example.org/\r\nSet-Cookie: a=b", -- want: want the full URL of a page
  real_server "192.168.0.1:80",
}
virtual_server "10.0.0.5:80" {
  sorry_page = "sorry.html",
  sorry_redirect = "https://status.example.org/", -- want: cannot be combined with sorry_page
  real_server "192.168.0.1:80",
}
virtual_server "10.0.0.6:443" {
  sorry_redirect = "https://status.example.org/", -- want: port 443 is for HTTPS, and LuaVS has no certificate
  real_server "192.168.0.1:443",
}
virtual_server "10.0.0.7:53" { protocol = "udp",
  sorry_redirect = "https://status.example.org/", -- want: is for HTTP over TCP, not for udp
  real_server "192.168.0.1:53",
}
virtual_server { fwmark = 7,
  sorry_redirect = "https://status.example.org/", -- want: a firewall mark has no address to serve the page on
  real_server "192.168.0.1:80",
}
virtual_server "10.0.0.8:0" { persistence = 60,
  sorry_redirect = "https://status.example.org/", -- want: works for virtual servers with a port from 1 to 45535
  real_server "192.168.0.1:0",
}
virtual_server "10.0.0.9:80" {
  sorry_redirect = "https://status.example.org/",
  policy = policy.standard { sorry_server = "192.168.0.9:80" }, -- want: sorry_server cannot be combined with the virtual server's sorry_page
  real_server "192.168.0.1:80",
}
virtual_server "10.0.0.10:80" {
  sorry_redirect = "https://status.example.org/",
  policy = policy.standard { panic = "30%" }, -- want: panic cannot be combined with a sorry server
  real_server "192.168.0.1:80",
}
