require "keepalived"

virtual_server "10.0.0.1 80" {
  lb_algo "wwr", -- want: lb_algo: want "rr", "wrr",
  lb_knid = "NAT", -- want: unknown field "lb_knid" (did you mean "lb_kind"?)
  lb_kind "FULLNAT", -- want: lb_kind: want "NAT", "DR", "TUN"
  delay_loop = "soon", -- want: delay_loop: want a number of seconds above 0, got "soon"
  hashed, -- want: hashed: write sh_port
  smtp_alert = true, -- want: smtp_alert: mail is set up once
  lvs_method = "DR",
  quorum (0), -- want: quorum: want an integer from 1 to
  lvs_sched "sorted", -- want: lb_algo: want
  "fast", -- want: want a word with its value, such as lb_algo "wrr", or a block, got "fast"
  TCP_CHECK {}, -- want: TCP_CHECK: belongs in a real_server
  uthreshold = 5, -- want: unknown field "uthreshold"
  real_server "192.168.0.1 80" {
    weight = 1, -- want: weight: is already set in this block
    weight (2),
    wieght = 2, -- want: unknown field "wieght" (did you mean "weight"?)
    quorum (1), -- want: quorum: belongs in the virtual_server
    FILE_CHECK {}, -- want: FILE_CHECK: write check = check.file
    url { path "/" }, -- want: url does not belong in real_server
    HTTP_GET {
      url { pahth = "/", digest "640205b7" }, -- want: unknown field "pahth" (did you mean "path"?) && digest: want 32 hexadecimal digits
      url { status_code "2xx" }, -- want: status_code: want codes such as 200 or "200 301-302", got "2xx"
      url { regex = "(" }, -- want: field "body_match"
      warmup = 3, -- want: warmup: LuaVS spreads the first checks itself: leave it out
    },
    DNS_CHECK { type "A" }, -- want: type "A" calls a function of Lua: write type = "A"
    MISC_CHECK { misc_path "/bin/check 'two words'" }, -- want: misc_path: want a list of words if one contains spaces or quotes && misc_path is missing
    UDP_CHECK { payload = "xyz" }, -- want: payload: want hexadecimal digits, got "xyz"
  },
}

virtual_server "10.0.0.2 80" {
  quorum (5), -- want-any: field "policy": quorum + hysteresis is 5, but the weights of all servers add up to only 1
  real_server "192.168.0.1 80" {},
}

virtual_server "group web" { real_server "192.168.0.7 80" {} } -- want: no virtual_server_group "web" above it
virtual_server "10.0.0.3 http" {} -- want: want an address and port
real_server "192.168.0.9 80" {} -- want: real_server 192.168.0.9:80 does not belong to a virtual server
vrrp_instance "VI_1" {} -- want: vrrp_instance: write vrrp; luavs import
