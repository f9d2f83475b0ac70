alert "a" { after = "5m" } -- want: want one function
alert "b" { afer = "5m", print } -- want: unknown field "afer"
alert "c" { every = "10ms", print } -- want: field "every"
alert "d" { print }
alert "d" { print } -- want: an alert named "d" was already declared
alert "e" -- want: has no table
