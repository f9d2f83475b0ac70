package stdlib_test

import (
	"testing"

	"luavs/internal/testkit/luatest"
)

func TestURL(t *testing.T) {
	luatest.Run(t, nil, []luatest.Case{
		{Name: "all parts", Script: `local u = url.parse("https://u:p%20w@[2001:db8::1]:8443/a%20b?x=1&y=2&y=3&z#end")
			print(u.scheme, u.user, u.password, u.host, u.port, u.path, u.query.x, u.query.y[2], u.query.z == "", u.fragment)`,
			Want: "https\tu\tp w\t2001:db8::1\t8443\t/a b\t1\t3\ttrue\tend"},
		{Name: "what is not there", Script: `local u = url.parse("/just/a/path") print(u.scheme, u.host, u.port, u.user, u.path, next(u.query))`, Want: "nil\tnil\tnil\tnil\t/just/a/path\tnil"},
		{Name: "no url", Script: `print(url.parse("http://[::1")) print(url.parse("http://h:port/"))`,
			Want: "nil\tnot a URL: missing ']' in host\nnil\tnot a URL: invalid port \":port\" after host"},
		{Name: "a password that is not escaped", Script: `print(url.parse("postgres://u:sec/ret@h/db")) print(url.parse("postgres://u:%secret@h/db"))`,
			Want: "nil\tnot a URL; special characters in a user or a password need url.escape\n" +
				"nil\tnot a URL; special characters in a user or a password need url.escape"},
		{Name: "a query that is none", Script: `print(url.parse("/?a=%zz"))`, Want: "nil\tthe query: invalid URL escape \"%zz\""},
		{Name: "built", Script: `print(url.build { scheme = "http", user = "u", password = "p w", host = "::1", port = 80, path = "/a b", query = { b = "x&y", a = { "1", "2" } }, fragment = "f" })`,
			Want: "http://u:p%20w@[::1]:80/a%20b?a=1&a=2&b=x%26y#f"},
		{Name: "what was parsed is built again", Script: `local t = "https://u:p@host:1/a/b?c=d#e" print(url.build(url.parse(t)) == t, url.build(url.parse("mailto:a@b")))`, Want: "true\tmailto:a@b"},
		{Name: "a password without a user", Script: `print(url.build(url.parse("redis://:pw@host")))`, Want: "redis://:pw@host"},
		{Name: "a semicolon in the query", Script: `print(url.parse("/?a=1;2").query.a, (next(url.parse("/?stats;csv").query)))`, Want: "1;2\tstats;csv"},
		{Name: "no port", Script: `print(url.build { host = "::1" }, url.build { path = "/x" })`, Want: "//[::1]\t/x"},
		{Name: "escaped", Script: `print(url.escape("a b/c?d+é"), url.unescape("a%20b%2Fc+d"))`, Want: "a%20b%2Fc%3Fd%2B%C3%A9\ta b/c+d"},
		{Name: "no escape", Script: `print(url.unescape("%4"))`, Want: "nil\tinvalid URL escape \"%4\""},
		{Name: "a wrong host", Script: `url.build { host = "a/b" }`, Err: `field "host": want a name or an address, got "a/b"`},
		{Name: "a path behind a host", Script: `url.build { host = "h", path = "x" }`, Err: `field "path": want a path that begins with a slash when there is a host, got "x"`},
		{Name: "parts of no use", Script: `url.build { port = 1 }`, Err: `field "port": needs host`},
		{Name: "misuse", Script: `url.build { hots = "x" }`, Err: `did you mean "host"?`},
		{Name: "no table", Script: `url.build("x")`, Err: `url.build: argument 1: want a table`},
	})
}
