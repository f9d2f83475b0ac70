package stdlib_test

import (
	"testing"

	"luavs/internal/testkit/luatest"
)

func TestStore(t *testing.T) {
	luatest.Run(t, nil, []luatest.Case{
		{Name: "what was set is there", Script: `
print(store.set("n", 7), store.get("n"))
print(store.set("t", { name = "web", list = { 1, 2 } }))
print(json.encode(store.get("t")))
print(store.set("n", false), store.get("n"), store.get("n", "default"))`,
			Want: "true\t7\ntrue\n{\"list\":[1,2],\"name\":\"web\"}\ntrue\tfalse\tfalse"},
		{Name: "what was not is the default", Script: `print(store.get("x"), store.get("x", 3), store.delete("x"))`, Want: "nil\t3\tfalse"},
		{Name: "a deleted one is gone", Script: `store.set("x", 1) print(store.delete("x"), store.get("x"), store.delete("x"))`, Want: "true\tnil\tfalse"},
		{Name: "names are sorted, and taken by their beginning", Script: `
for _, n in ipairs { "b/2", "a", "b/1" } do store.set(n, 1) end
print(table.concat(store.keys(), " "), table.concat(store.keys("b/"), " "), #store.keys("c"))`,
			Want: "a b/1 b/2\tb/1 b/2\t0"},
		{Name: "what is kept is a copy", Script: `
local t = { n = 1 }
store.set("t", t)
t.n = 2
store.get("t").n = 3
print(store.get("t").n)`, Want: "1"},
		{Name: "null stays null", Script: `store.set("t", { x = json.null }) print(store.get("t").x == json.null)`, Want: "true"},
		{Name: "what has no JSON form is not kept", Script: `print(store.set("f", print)) print(store.set("t", { a = { print } }))`,
			Want: "nil\tvalue: a function has no JSON form\nnil\tvalue.a[1]: a function has no JSON form"},
		{Name: "what is too large is not kept", Script: `
print(store.set(string.rep("n", 257), 1))
print(store.set("x", string.rep("x", 65535)))
for i = 1, 15 do assert(store.set("x" .. i, string.rep("x", 65534))) end
print(store.set("x16", string.rep("x", 65534)))`,
			Want: "nil\tthe name is 257 bytes long, want at most 256\n" +
				"nil\tthe value is 65537 bytes long as JSON, want at most 65536\n" +
				"nil\tthe values of this policy would be 1049639 bytes long, want at most 1048576: delete some, or give them a ttl"},
		{Name: "a name is text", Script: `store.get(1)`, Err: "store.get: argument 1: want a string, got 1"},
		{Name: "there is a name", Script: `print(store.set("", 1))`, Want: "nil\ta value needs a name"},
		{Name: "nil deletes", Script: `store.set("x", 1) print(store.set("x", nil), store.set("y", nil), #store.keys())`, Want: "true\ttrue\t0"},
		{Name: "unknown options are refused", Script: `store.set("x", 1, { tll = 3 })`, Err: `store.set: unknown field "tll" (did you mean "ttl"?)`},
		{Name: "no time is no ttl", Script: `store.set("x", 1, { ttl = 0 })`, Err: "store.set: field \"ttl\""},
	})
}

func TestStoreWhileLoading(t *testing.T) {
	luatest.Run(t, func(b *luatest.Bench) { b.Host.Loading.Store(true) }, []luatest.Case{
		{Name: "it can be read", Script: `print(store.get("x", 1), #store.keys())`, Want: "1\t0"},
		{Name: "set waits", Script: `store.set("x", 1)`, Err: "store.set: a policy only declares while it loads"},
		{Name: "delete waits", Script: `store.delete("x")`, Err: "store.delete: a policy only declares while it loads"},
	})
}
