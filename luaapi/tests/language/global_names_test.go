package language_test

import (
	"strings"
	"testing"

	"luavs/internal/testkit/policytest"
	"luavs/ipvs"
	"luavs/luaapi/policy"
)

// Reading an undefined global is usually an error in LuaVS. Portable Lua code, however, tests for names that exist
// only in other Lua environments, and such code must run unchanged.
func TestCodeMayTestWhetherAGlobalExists(t *testing.T) {
	tests := []struct{ name, code, want string }{
		{
			name: "unpack by either name",
			code: `local u = table.unpack or unpack print(u({ 1, 2 }))`,
			want: "1\t2",
		},
		{
			name: "load by either name",
			code: `print((loadstring or load)("return 1 + 1")())`,
			want: "2",
		},
		{
			name: "detecting LuaJIT",
			code: `print(_G.jit, rawget(_G, "jit"), jit and jit.version, type(jit), jit == nil, not jit)`,
			want: "nil\tnil\tnil\tnil\ttrue\ttrue",
		},
		{
			name: "a branch for OpenResty",
			code: `if ngx then ngx.log(ngx.ERR, "x") else print("here") end`,
			want: "here",
		},
		{
			name: "a branch for OpenResty in a function",
			code: `local function say(s) if ngx then ngx.say(s) else print(s) end end say("here")`,
			want: "here",
		},
		{
			name: "a setting with a default",
			code: `DEBUG = DEBUG or false print(DEBUG)`,
			want: "false",
		},
		{
			name: "a setting that may be missing",
			code: `if VERBOSE then print("much") end local n = RETRIES or 3 print(n)`,
			want: "3",
		},
		{
			name: "a function of a module that may be missing",
			code: `local get = os.getenv and os.getenv("HOME") or "none" print(get)`,
			want: "none",
		},
		{
			name: "a global variable that was set to nil",
			code: `last = nil print(last) local function f() last = 5 return last end print(f())`,
			want: "nil, 5",
		},
		{
			name: "an unknown key of a string",
			code: `local s = "x" print(s.name, s.len == string.len, s[1])`,
			want: "nil\ttrue\tnil",
		},
		{
			name: "table.pack and table.unpack of Lua 5.2",
			code: `local t = table.pack(1, nil, 3) print(t.n, t[3], table.unpack({ 1, 2, 3 }, 2))`,
			want: "3\t3\t2\t3",
		},
	}
	for _, tt := range tests {
		t.Run(tt.name+" in a policy", func(t *testing.T) {
			var lines []string
			options := policy.Options{Kernel: ipvs.NewMemory(), Print: func(line string) { lines = append(lines, line) }}

			policytest.Load(t, "policy.lua", `on("start", print) `+tt.code, options)

			got := strings.Join(lines, ", ")
			if got != tt.want {
				t.Errorf("printed %q, want %q", got, tt.want)
			}
		})
		t.Run(tt.name+" in a script", func(t *testing.T) {
			got, err := policytest.ScriptOutput(t, tt.code)

			if err != nil {
				t.Fatal(err)
			}
			if got != tt.want {
				t.Errorf("printed %q, want %q", got, tt.want)
			}
		})
	}
}

func TestTheErrorForAnUndefinedGlobalSuggestsAReplacement(t *testing.T) {
	tests := map[string]string{
		`ngx.log(1)`:                    `undefined name "ngx" (log`,
		`print(cjson.encode {})`:        `undefined name "cjson" (json.encode and json.decode do this)`,
		`redis.call("GET", "x")`:        `undefined name "redis" (store keeps values; check.redis checks a server)`,
		`core.register_task(print)`:     `undefined name "core" (`,
		`print(os.getenv("HOME"))`:      `os has no "getenv" (env.get reads a variable)`,
		`local f = io.open("/etc/x")`:   `undefined name "io" (file.read`,
		`print(utf8.len("x"))`:          `undefined name "utf8" (`,
		`print(bit.band(1, 2))`:         `undefined name "bit" (`,
		`print(("x"):split(","))`:       `string has no "split" (`,
		`if tiem then end`:              `undefined name "tiem" (did you mean "time"?)`,
		`local json = require "cjson"`:  `require "cjson": json.encode and json.decode do this`,
		`local s = require "socket"`:    `require "socket": tcp, udp, dns and http do this`,
		`print(os.time() > limit_late)`: `undefined name "limit_late"`,
	}
	for code, want := range tests {
		policytest.ExpectLoadError(t, `on("start", print) `+code, policy.Options{}, want)
	}
}

func TestTheGlobalLoadCompilesSourceTextInsideTheSandbox(t *testing.T) {
	tests := []struct{ name, code, wantPrefix string }{
		{
			name:       "a string",
			code:       `print(load("return ...")(7))`,
			wantPrefix: "7",
		},
		{
			name: "a function that returns the source in pieces",
			code: `local parts = { "return ", "1", "2" }
				print(load(function() return table.remove(parts, 1) end)())`,
			wantPrefix: "12",
		},
		{
			name: "an environment replaces the globals",
			code: `local env = { name = "web", tostring = tostring }
				local f = load("x = name .. 1 .. tostring(print) return x", "=t", "t", env)
				print(f(), env.x, _G.x)`,
			wantPrefix: "web1nil\tweb1nil\tnil",
		},
		{
			name: "functions in the source inherit the environment",
			code: `local env = {}
				load("function f() return (a or 'none') .. '!' end", "=t", "t", env)()
				env.a = "some"
				print(env.f())`,
			wantPrefix: "some!",
		},
		{
			name: "goto and closures",
			code: `print(load([[
				local t = {}
				for i = 1, 3 do
				  if i == 2 then goto continue end
				  t[#t + 1] = function() return i .. '' end
				  ::continue::
				end
				return t[1]() .. t[2]()]])())`,
			wantPrefix: "13",
		},
		{
			name:       "a syntax error is returned",
			code:       `print(load("return +"))`,
			wantPrefix: "nil\t" + `[string "return +"]:1: `,
		},
		{
			name:       "errors have the name of the chunk",
			code:       `print(select(2, pcall(load("\nerror('e')", "@tpl.lua"))))`,
			wantPrefix: "tpl.lua:2: e",
		},
		{
			name:       "bytecode is refused",
			code:       `print((load("\27Lua")))`,
			wantPrefix: "nil",
		},
		{
			name:       "io is undefined",
			code:       `print(pcall(load("return io.open('/etc/passwd')")))`,
			wantPrefix: "false\t" + `[string "return io.open('/etc/passwd')"]:1: undefined name "io"`,
		},
		{
			name:       "a module that only the loaded source names is available",
			code:       `print(load("return json.encode { 1 }")())`,
			wantPrefix: "[1]",
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			got, err := policytest.ScriptOutput(t, tt.code)

			if err != nil {
				t.Fatal(err)
			}
			if !strings.HasPrefix(got, tt.wantPrefix) {
				t.Errorf("printed %q, want it to begin with %q", got, tt.wantPrefix)
			}
		})
	}
}
