test("numbers become text in requests and labels", function(t)
  t:assume_success()
  t:load "numbers.lua"
  t:wait "1s"
  t:expect_called("http.post", { url = "/8080?port=8080", body = "ports=http&ports=8080", headers = { Port = "8080" } })
  t:expect_metric("repairs_total", 1, { port = "8080" })
end)
