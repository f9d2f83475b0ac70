package stdlib_test

import (
	"os"
	"strings"
	"testing"

	"luavs/internal/testkit/luatest"
	"luavs/luaapi/bind/host"
)

// Passing a large string costs a script nothing, so the results made of it are limited.
func TestResultsOfLargeTextsAreLimited(t *testing.T) {
	const many = `local big, list, map = ("x"):rep(1000000), {}, {} for i = 1, 200 do list[i] = big map["h" .. i] = big end `
	luatest.Run(t, nil, []luatest.Case{
		{Name: "a query", Script: many + `http.get("http://127.0.0.1:1/", { query = map })`, Err: `field "query": is longer than 1048576 bytes`},
		{Name: "a form", Script: many + `http.post("http://127.0.0.1:1/", { form = { a = list } })`, Err: `field "form": is longer than 1048576 bytes`},
		{Name: "headers", Script: many + `http.get("http://127.0.0.1:1/", { headers = map })`, Err: `field "headers": are longer than 65536 bytes`},
		{Name: "an address", Script: many + `http.get("http://127.0.0.1:1/" .. big)`, Err: `url: is longer than 65536 bytes`},
		{Name: "arguments", Script: many + `list[1] = "true" exec.run(list)`, Err: `the arguments are longer than 1048576 bytes: give them to the program by stdin`},
		{Name: "an environment", Script: many + `exec.shell("true", { env = map })`, Err: `field "env": is longer than 1048576 bytes`},
		{Name: "quoted words", Script: many + `exec.quote(unpack(list, 1, 50))`, Err: `exec.quote: the result is longer than 1048576 bytes`},
		{Name: "a url", Script: many + `url.build { path = "/" .. big, fragment = big }`, Err: `url.build: the result is longer than 1048576 bytes`},
		{Name: "the query of a url", Script: many + `url.build { query = map }`, Err: `field "query": is longer than 1048576 bytes`},
		{Name: "a name", Script: many + `dns.lookup(big)`, Err: `argument 1: a name has at most 255 bytes, got 1000000`},
	})
	b := luatest.New(t)
	b.Must(t, many+`log.info("x", map)`)
	if n := b.Logged.Len(); n > 100*(host.MaxMessage+20)+200 || !strings.Contains(b.Logged.String(), `"fields left out"=100`) {
		t.Errorf("%d bytes were logged", n)
	}
}

// While a policy loads, functions that wait or reach outside raise an error.
func TestALoadingPolicyCannotReachOutside(t *testing.T) {
	object := `local s, d = ipvs.service { addr = "10.0.0.1:80" }, ipvs.dest { addr = "10.0.0.9:80" } `
	for _, call := range []string{
		`http.get("http://127.0.0.1:1/")`, `http.request { url = "http://127.0.0.1:1/" }`, `http.delete("http://127.0.0.1:1/")`,
		`tcp.connect("127.0.0.1:1")`, `udp.connect("127.0.0.1:1")`, `exec.run { "true" }`,
		`tls.connect("127.0.0.1:1")`, `tls.inspect("127.0.0.1:1")`, `dns.lookup("localhost")`, `icmp.ping("127.0.0.1")`,
		`exec.shell("true")`, `file.read("/tmp/x")`, `file.lines("/tmp/x")`, `file.exists("/tmp/x")`, `file.info("/tmp/x")`,
		`ipvs.services()`, `ipvs.find("10.0.0.1:80")`, `ipvs.flush()`, `ipvs.zero()`, `ipvs.batch(function() end)`,
		`s:add()`, `s:update()`, `s:delete()`, `s:zero()`, `s:add_dest(d)`, `s:add_dests { d }`, `s:update_dest(d)`, `s:del_dest(d)`,
		`s:find_dest("10.0.0.9:80")`, `print(s.dests)`, `print(s.stats)`, `print(d.stats)`, `print(d.active_connections)`,
	} {
		t.Run(call, func(t *testing.T) {
			b := luatest.New(t)
			b.Host.Loading.Store(true)
			_, err := b.Run(t, t.Context(), object+call)
			if err == nil || !strings.Contains(err.Error(), "a policy only declares while it loads") {
				t.Errorf("error %v, want one about loading", err)
			}
		})
	}
}

// Errors name the function and the field, and suggest a name.
func TestMisuse(t *testing.T) {
	for _, c := range []struct{ script, want string }{
		{`http.get()`, `test.lua:1: http.get: argument 1: want a string, got nil`},
		{`http.get("ftp://x/")`, `http.get: url: want an address such as "http://10.0.0.1:8080/status"; this one begins with ftp://`},
		{`http.get("http://h/", { timeuot = 1 })`, `http.get: unknown field "timeuot" (did you mean "timeout"?)`},
		{`http.get("http://h/", { timeout = 0 })`, `field "timeout": want 1ms or longer`},
		{`http.get("http://h/", { max_body = 1e9 })`, `field "max_body": want an integer from 1 to 16777216`},
		{`http.get("http://h/", { headers = { ["a b"] = "c" } })`, `"a b": a name is letters, digits and - only`},
		{`http.get("http://h/", { headers = { a = "b\r\nc: d" } })`, `a: the value has a control character`},
		{`http.post("http://h/", { body = "x", json = {} })`, `want one of body, json and form, not several`},
		{`http.post("http://h/", { json = { f = print } })`, `field "json": value.f: a function has no JSON form`},
		{`http.get("http://h/", { auth = { pasword = "x" } })`, `unknown field "auth.pasword" (did you mean "password"?)`},
		{`http.get("http://h/", { auth = { user = "x" }, bearer = "y" })`, `want one of auth and bearer, not both`},
		{`http.request("http://h/")`, `http.request: argument 1: want a table`},
		{`http.request { method = "GET" }`, `http.request: url: want an address`},
		{`http.request { url = "http://h/", method = "G T" }`, `field "method": want a method such as "GET", got "G T"`},
		{`tcp.connect("10.0.0.1")`, `tcp.connect: argument 1: want an address such as "10.0.0.1:25", got "10.0.0.1"`},
		{`tcp.connect("10.0.0.1:25", { timout = 1 })`, `did you mean "timeout"?`},
		{`tcp.connect("10.0.0.1:25", { source = "here" })`, `field "source": want an address such as "10.0.0.1"`},
		{`tcp.connect("10.0.0.1:25", { sorce = "10.0.0.1" })`, `did you mean "source"?`},
		{`udp.connect("10.0.0.1")`, `udp.connect: argument 1: want an address such as "10.0.0.1:25", got "10.0.0.1"`},
		{`udp.connect("10.0.0.1:25", 5)`, `udp.connect: argument 2: want a table, got a number`},
		{`bytes.pack("I2", "x")`, `bytes.pack: value 1: want a number, got a string`},
		{`bytes.pack("I2", {})`, `bytes.pack: argument 2: want a number or a string, got a table`},
		{`bytes.pack("y")`, `bytes.pack: format: unknown letter 'y'`},
		{`bytes.unpack("I", "")`, `bytes.unpack: format: want a size from 1 to 8 after 'I'`},
		{`bytes.unpack("B", "abc", 5)`, `bytes.unpack: argument 3: want a place from 1 to 4, got 5`},
		{`bytes.xor("a", "bc")`, `bytes.xor: want two strings of the same length, got 1 and 2 bytes`},
		{`hash.md5()`, `hash.md5: argument 1: want a string, got nil`},
		{`hash.hmac("md6", "k", "t")`, `hash.hmac: argument 1: want "md5", "sha1", "sha256" or "sha512", got "md6"`},
		{`exec.run("true")`, `exec.run: argument 1: want a list`},
		{`exec.shell { "true" }`, `exec.shell: argument 1: want a string`},
		{`exec.shell("true", { "x" })`, `exec.shell: item 1: want only named fields here`},
		{`exec.shell("true", { output_limit = 0 })`, `field "output_limit": want an integer from 1 to 16777216`},
		{`exec.quote("a", true)`, `exec.quote: argument 2: want a string or a number, got true`},
		{`file.read("x")`, `file.read: want an absolute path, got "x"`},
		{`file.read("/etc/passwd")`, `file.read: /etc/passwd is not in ` + os.TempDir() + `; start luavs with --allow-files=/etc`},
		{`file.read("` + os.TempDir() + `/x", { max = 1e9 })`, `field "max": want an integer from 1 to 16777216`},
		{`env.get("HOME")`, `env.get: the variable "HOME" is not allowed here: start luavs with --allow-env=HOME`},
		{`exec.run {}`, `exec.run: no program`},
		{`exec.run { "sleep", 0/0 }`, `item 2: want a string or a number, got NaN`},
		{`exec.run { "true", tiemout = 1 }`, `did you mean "timeout"?`},
		{`exec.run { "true", env = { "A=b" } }`, `item 1 of "env": want only named fields here`},
		{`json.decode(7)`, `json.decode: argument 1: want a string, got 7`},
		{`json.encode({}, { prety = true })`, `did you mean "pretty"?`},
		{`json.array("x")`, `json.array: argument 1: want a table, got "x"`},
	} {
		t.Run(c.script, func(t *testing.T) {
			if _, err := luatest.New(t).Run(t, t.Context(), c.script); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("error %v\nwant one with %s", err, c.want)
			}
		})
	}
}
