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

test("the function's verdict counts even if it leaves no server", function(t)
  start(t)
  t:server(first):answers { json = { pool = { idle = 0 } } }
  t:server(second):answers { body = "<html>" }
  t:expect(vip, {}, { within = "20s" })
end)
