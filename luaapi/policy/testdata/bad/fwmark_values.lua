virtual_server { fwmark = 0, real_server "192.168.0.1:80" } -- want: field "fwmark": want an integer from 1
virtual_server { fwmark = -1, real_server "192.168.0.1:80" } -- want: field "fwmark": want an integer from 1
virtual_server { fwmark = "7.5", real_server "192.168.0.1:80" } -- want: field "fwmark": want an integer from 1
