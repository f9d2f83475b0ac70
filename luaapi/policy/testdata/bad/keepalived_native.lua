require "keepalived"

virtual_server "10.0.0.1 80" {
  lb_algo "rr", quorum (1), protocol "TCP",
  scheduler = "wlc", -- want: field "scheduler" contradicts lb_algo in this block
  policy = policy.standard {}, -- want: field "policy" contradicts quorum in this block
  obsrve = true, -- want: unknown field "obsrve" (did you mean "observe"?)
  drain = "soon", -- want: field "drain": want a duration
  real_server "192.168.0.1 80" {
    uthreshold (5),
    upper_threshold = 6, -- want: field "upper_threshold" contradicts uthreshold in this block
    slow_start = true, -- want: field "slow_start"
    HTTP_GET {
      retry (2),
      fall = 5, -- want: field "fall" contradicts retry in this block
      status = 204, -- want: field "status" contradicts status_code in this block
      url { path "/", status_code (200) },
    },
    TCP_CHECK { rise = 0 }, -- want: field "rise"
  },
}
