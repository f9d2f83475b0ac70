virtual_server "10.0.0.1:80" {
  observe = "yes", -- want: field "observe": want true, false or a table
  real_server "192.168.0.1:80",
}
virtual_server "10.0.0.2:80" {
  observe = { max = "51%" }, -- want: field "observe.max": want a share of the servers in rotation such as "30%", above 0% and up to 50%, got "51%"
  real_server "192.168.0.1:80",
}
virtual_server "10.0.0.3:80" {
  observe = { timeout = 0, prob = false }, -- want: field "observe.timeout": want 1ms or longer && unknown field "observe.prob"
  real_server "192.168.0.1:80",
}
monitor "databases" {
  observe = true, -- want: field "observe": a monitor has no client traffic
  real_server "192.168.0.1:80",
}
