package compile

import "strings"

// counterparts are names of Lua 5.1 to 5.4, LuaJIT, OpenResty, Redis and HAProxy that policies do
// not have, with what to use instead.
var counterparts = map[string]string{
	"dofile":      `require "farm" runs farm.lua, which is beside the policy`,
	"loadfile":    `require "farm" runs farm.lua, which is beside the policy`,
	"loadstring":  "write load",
	"module":      "a file returns a table of its functions",
	"package":     `require "farm" reads farm.lua, which is beside the policy`,
	"setfenv":     "the fourth argument of load is the environment",
	"getfenv":     "_G has the global variables",
	"_ENV":        "_G has the global variables",
	"newproxy":    "use setmetatable({}, ...)",
	"rawlen":      "write #t",
	"warn":        "log.warn writes to the log",
	"io":          "file.read and file.lines read files; print and log write to the log",
	"io.open":     "file.read reads a file",
	"io.lines":    "file.lines reads a file",
	"io.popen":    "exec.run runs a program",
	"io.write":    "print writes a line to the log",
	"debug":       "log.debug writes to the log; errors in the log have their traceback",
	"utf8":        "strings are bytes; re matches UTF-8 characters",
	"bit":         "bytes.xor and bytes.unpack work on binary data",
	"bit32":       "bytes.xor and bytes.unpack work on binary data",
	"jit":         "this is not LuaJIT",
	"ffi":         "this is not LuaJIT",
	"cjson":       "json.encode and json.decode do this",
	"redis":       "store keeps values; check.redis checks a server",
	"KEYS":        "options has the settings of a file",
	"ARGV":        "options has the settings of a file",
	"ngx":         "log writes to the log, sleep waits, http asks servers, store keeps values",
	"ngx.log":     "log.warn and log.error write to the log",
	"ngx.say":     "print writes a line to the log",
	"ngx.sleep":   "write sleep",
	"ngx.now":     "write time.now",
	"ngx.time":    "write os.time",
	"ngx.re":      "the module re has regular expressions",
	"ngx.shared":  "store keeps values",
	"ngx.timer":   "every and after run functions later",
	"ngx.socket":  "tcp.connect opens a connection",
	"ngx.thread":  "spawn runs functions side by side",
	"ngx.md5":     "the module hash does this",
	"core":        "log writes to the log, sleep waits, every and spawn run tasks, tcp.connect opens connections",
	"core.sleep":  "write sleep",
	"core.msleep": `write sleep "100ms"`,
	"core.tcp":    "tcp.connect opens a connection",
	"core.log":    "log.info, log.warn and log.error write to the log",

	"core.register_task": "write spawn, or every",

	"os.getenv":     "env.get reads a variable",
	"os.execute":    "exec.run runs a program",
	"os.exit":       "return ends a function, error ends it with a message",
	"os.remove":     "exec.run can run rm",
	"os.rename":     "exec.run can run mv",
	"os.tmpname":    "store keeps values",
	"os.setlocale":  "messages are always in English",
	"string.pack":   "bytes.pack does this",
	"string.unpack": "bytes.unpack does this",

	"string.packsize": "the length of what bytes.pack returns",
	"string.dump":     "load reads only text",
	"string.gfind":    "write string.gmatch",
	"string.split":    `write for word in s:gmatch("[^,]+") do ... end`,

	"table.move":     "write a loop",
	"table.foreach":  "write for k, v in pairs(t) do ... end",
	"table.foreachi": "write for i, v in ipairs(t) do ... end",
	"table.setn":     "a table has the length of its list",
	"table.new":      "write {}",
	"table.clear":    "write t = {}",

	"math.type":       "all numbers are floating point: n % 1 == 0 is true for whole ones",
	"math.tointeger":  "write math.floor(n)",
	"math.ult":        "numbers have no sign bit to ignore: write a < b",
	"math.maxinteger": "numbers are exact up to 2^53",
	"math.mininteger": "numbers are exact up to 2^53",

	"coroutine.isyieldable": "coroutine.running() is nil outside of coroutines",
	"coroutine.close":       "a coroutine that nothing refers to needs no end",
}

// Counterpart returns what to use instead of a name of another kind of Lua, such as "io.open" or
// "ngx", and whether it is one.
func Counterpart(name string) (instead string, known bool) {
	instead, known = counterparts[name]
	if module, _, isField := strings.Cut(name, "."); !known && isField {
		instead, known = counterparts[module]
	}
	return instead, known
}

// moduleCounterparts are modules that programs for other kinds of Lua require.
var moduleCounterparts = map[string]string{
	"cjson": "json.encode and json.decode do this", "dkjson": "json.encode and json.decode do this",
	"socket": "tcp, udp, dns and http do this", "ssl": "tls and http do this", "http": "http does this",
	"lfs": "file does this", "posix": "exec, file and env do this", "redis": "check.redis checks a server",
	"resty": "http, dns, re, hash and store do this", "ngx": "re, store and log do this",
	"lpeg": "re has regular expressions", "rex_pcre": "re has regular expressions",
}

// ModuleCounterpart returns what to use instead of a module that is written for another kind of
// Lua, such as "cjson.safe", or "".
func ModuleCounterpart(name string) string {
	name, _, _ = strings.Cut(name, ".")
	return moduleCounterparts[name]
}
