virtual_server("10.0.0.1:80", { scheduler = "rr" }) -- want: takes only 1 argument && without a comma && has no table
