virtual_server "10.0.0.1:80" {
  policy = policy.standard, -- want: policy.standard is a function to call
  real_server "192.168.0.1:80",
}
virtual_server "10.0.0.2:80" {
  policy = "standard", -- want: want a function, such as policy.standard {} returns, got "standard"
  real_server "192.168.0.1:80",
}
