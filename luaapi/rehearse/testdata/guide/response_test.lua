local vip, first, second = "10.0.0.1:80", "192.168.0.1:80", "192.168.0.2:80"

local function start(t)
  t:load "response.lua"
  t:server(first):answers { json = { pool = { idle = 7 } } }
  t:server(second):answers { json = { pool = { idle = 500 } } }
  t:expect(vip, { [first] = 7, [second] = 100 }, { within = "10s" })
end

test("each bad page takes the server out", function(t)
  start(t)
  for _, body in ipairs { '{"pool":{"idle":0}}', '{"pool":{"idle":null}}', '{"pool":null}', "{}", "null", "<html>" } do
    t:server(first):answers { body = body }
    t:expect(vip, { second }, { within = "10s" })
    t:server(first):answers { json = { pool = { idle = 7 } } }
    t:expect(vip, { first, second }, { within = "10s" })
  end
end)

test("fail_open keeps servers that fail with the cause body", function(t)
  start(t)
  t:server(first):answers { body = "{}" }
  t:server(second):answers { body = "<html>" }
  t:wait "20s"
  t:expect(vip, { first, second })
end)

test("fail_open respects a failure without that cause", function(t)
  start(t)
  t:edit('"no idle worker", "body"', '"no idle worker"')
  t:server(first):answers { json = { pool = { idle = 0 } } }
  t:server(second):answers { json = { pool = { idle = 0 } } }
  t:expect(vip, {}, { within = "20s" })
end)
