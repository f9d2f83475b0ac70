local function want(track, expected)
  local got = track.state .. " " .. track.weight .. " " .. track.reason
  assert(got:find(expected, 1, true) == 1, tostring(track) .. " is " .. got .. ", want " .. expected)
end

test("each kind of tracked check passes, fails and recovers", function(t)
  t:load "track.lua"
  for _, name in ipairs { "script", "page", "haproxy", "interface eth2", "file", "heartbeat", "redis" } do
    local track = t:track(name)
    for _, step in ipairs { "fails", "hangs", "refuses" } do
      t:wait "15s"
      want(track, "up")
      track[step](track)
      t:wait "15s"
      want(track, "down")
      track:recovers()
    end
  end
end)

test("tracked checks evaluate responses", function(t)
  t:track("script"):answers { code = 2 }
  t:load "track.lua"
  t:track("page"):answers { status = 503 }
  t:track("haproxy"):answers { text = "3" }
  t:track("interface eth2"):answers { text = "no carrier" }
  t:wait "10s"
  want(t:track "script", "down 0 exit code 2")
  want(t:track "page", "down 0 status 503")
  want(t:track "haproxy", "down -20 3 processes named haproxy, want at most 2")
  want(t:track "interface eth2", "down 0 eth2 has no carrier")
  want(t:track "redis", "up")
  assert(not pcall(t.track, t, "haprox"))
end)

test("the number in a file is the weight", function(t)
  t:load "track.lua"
  for _, case in ipairs {
    { "0", "up 0" }, { "5", "up 10" }, { "500", "up 253" }, { "-5", "down -10 /run/priority says -5" },
    { "-127", "down 0" }, { "1", "up 2" }, { "x", "down 0" },
  } do
    t:file("/run/priority", case[1])
    t:wait "3s"
    want(t:track "file", case[2])
    t:reload()
    want(t:track "file", case[2])
  end
end)

test("no verdict survives a restart", function(t)
  t:load "track.lua"
  t:wait "10s"
  want(t:track "page", "up")
  t:track("page"):hangs()
  t:restart()
  want(t:track "page", "unknown")
end)
