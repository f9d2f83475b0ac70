package stdlib_test

import (
	"strings"
	"testing"

	"luavs/internal/testkit/luatest"
)

func TestJSON(t *testing.T) {
	luatest.Run(t, nil, []luatest.Case{
		{Name: "values are encoded", Script: `print(json.encode { b = { 1, 2.5, -3, true, json.null }, a = "x\n<é>\0" })`,
			Want: `{"a":"x\n<é>\u0000","b":[1,2.5,-3,true,null]}`},
		{Name: "single values", Script: `print(json.encode(1e15), json.encode(2^53), json.encode(2^54), json.encode(0.1), json.encode("x"), json.encode(false), json.encode(nil))`,
			Want: "1000000000000000\t9007199254740992\t1.8014398509481984e+16\t0.1\t\"x\"\tfalse\tnull"},
		{Name: "pretty", Script: `print(json.encode({ a = { 1 }, b = {} }, { pretty = true }))`,
			Want: "{\n  \"a\": [\n    1\n  ],\n  \"b\": {}\n}"},
		{Name: "an empty table is an object, unless it is marked", Script: `print(json.encode {}, json.encode(json.array {}), json.encode(json.array { 1 }))`,
			Want: "{}\t[]\t[1]"},
		{Name: "values are decoded", Script: `
			local v = json.decode('{"a":[1,2.5e3,"x\\u00e9",true,null,{}],"b":{"c":false}}')
			print(v.a[1], v.a[2], v.a[3], v.a[4], v.a[5] == json.null, v.a[5], #v.a, v.b.c)`,
			Want: "1\t2500\txé\ttrue\ttrue\tnull\t6\tfalse"},
		{Name: "a string may have brackets, separators and escapes", Script: `
			local v = json.decode([[ { "a\"]" : "\\" , "b" : ",:}" } ]])
			print(v['a"]'], v.b)`,
			Want: "\\\t,:}"},
		{Name: "what was decoded is encoded as it was", Script: `print(json.encode(json.decode('{"a":[],"b":{},"c":[[],null]}')))`,
			Want: `{"a":[],"b":{},"c":[[],null]}`},
		{Name: "whole numbers Lua cannot hold are their digits", Script: `
			local v = json.decode('[9007199254740992,9007199254740993,-18446744073709551615,123456789012345678901234567890]')
			print(v[1] == 2^53) for i = 2, 4 do print(type(v[i]), v[i]) end`,
			Want: "true\nstring\t9007199254740993\nstring\t-18446744073709551615\nstring\t123456789012345678901234567890"},
		{Name: "a table used twice is no cycle", Script: `local t = { 1 } print(json.encode { t, t })`, Want: "[[1],[1]]"},
	})
}

// Values without a JSON form and invalid texts give nil and a reason with its position.
func TestJSONReasons(t *testing.T) {
	for _, c := range []struct{ script, want string }{
		{`json.encode { a = { b = { 1, print } } }`, `value.a.b[2]: a function has no JSON form`},
		{`json.encode { ipvs.dest { addr = "10.0.0.1:80" } }`, `value[1]: this destination is an object, not a table; name the fields that you need, as in { active_connections = x.active_connections }`},
		{`json.encode(0/0)`, `value: NaN has no JSON form`},
		{`json.encode("\255")`, `value: the string "\xff" is not UTF-8`},
		{`json.encode { ["\255"] = 1 }`, `value: the string "\xff" is not UTF-8`},
		{`json.encode { 1, nil, 3 }`, `value: the list has gaps`},
		{`json.encode { [1000000] = 1 }`, `value: the list has gaps`},
		{`json.encode { 1, a = 2 }`, `value: the table has list items and names ("a")`},
		{`json.encode(json.array { a = 1 })`, `value: the table has list items and names ("a")`},
		{`json.encode { [true] = 1 }`, `value: true is neither a name nor a position in a list without gaps`},
		{`(function() local t = {} t.t = { t } return json.encode(t) end)()`, `value.t[1]: the table contains itself`},
		{`(function() local t = {} for i = 1, 200 do t = { t } end return json.encode(t) end)()`, `more than 100 levels of tables`},
		{`json.encode { ("x"):rep(1e6), ("x"):rep(1e6), ("x"):rep(1e6), ("x"):rep(1e6), ("x"):rep(1e6) }`, `the text would be longer than 4194304 bytes`},

		{`json.decode("")`, `line 1, column 1: the text ends too soon`},
		{`json.decode("[1,\n 2")`, `line 2, column 3: the text ends too soon`},
		{`json.decode("[1,\n x]")`, `line 2, column 2: invalid character 'x' looking for beginning of value`},
		{`json.decode("[1,]")`, `line 1, column 4: invalid character ']'`},
		{`json.decode("{\"a\" 1}")`, `line 1, column 6: invalid character '1' after object key`},
		{`json.decode("{1:2}")`, `invalid character '1'`},
		{`json.decode("[true, tru]")`, `line 1, column 11: invalid character ']' in literal true`},
		{`json.decode("[-]")`, `line 1, column 3: invalid character ']' in numeric literal`},
		{`json.decode('{"a')`, `line 1, column 4: the text ends too soon`},
		{`json.decode('1"a,b"')`, `more text after the value`},
		{`json.decode("1 1e999")`, `more text after the value`},
		{`json.decode("1 2")`, `line 1, column 4: more text after the value`},
		{`json.decode("1 tru")`, `line 1, column 3: more text after the value`},
		{`json.decode("[1] x")`, `line 1, column 5: invalid character 'x'`},
		{`json.decode("[1]\n\n ]")`, `line 3, column 2: invalid character ']'`},
		{`json.decode("{\"a\":1,\n\"a\":2}")`, `line 2, column 4: the name "a" is repeated in one object`},
		{`json.decode("\"\255\"")`, `line 1, column 2: not UTF-8`},
		{`json.decode("1e999")`, `the number 1e999 is too large`},
		{`json.decode(("["):rep(200))`, `line 1, column 102: more than 100 levels of arrays and objects`},
		{`json.decode("[" .. ("0,"):rep(300000) .. "0]")`, `more than 262144 values`},
	} {
		t.Run(c.script, func(t *testing.T) {
			got := luatest.New(t).Must(t, `local v, why, more = `+c.script+` print(v == nil and more == nil, why)`)
			if !strings.HasPrefix(got, "true\t") || !strings.Contains(got, c.want) {
				t.Errorf("printed %.200s\nwant nil and %s", got, c.want)
			}
		})
	}
}
