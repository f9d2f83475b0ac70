failures = 0

local function note(n)
  noted = n -- want: "noted" is a global variable that only functions set
  failures = n
end
note(1)

on("down", function(ev)
  failurs = failures + noted -- want: did you mean "failures"?
end)
