-- The settings of luacheck for make lint. Run it in this directory.

local function output_of(command)
  local lines = {}
  local pipe = assert(io.popen(command))
  for line in pipe:lines() do lines[#lines + 1] = line end
  pipe:close()
  return lines
end

-- The editor definitions name our globals, and a test compares them with the program.
local function globals_in(stubs)
  local names = {}
  for _, line in ipairs(output_of("cat " .. stubs)) do
    names[#names + 1] = line:match("^function ([%w_]+)%(") or line:match("^([%w_]+) = ")
  end
  return names
end

local keepalived_stub = "luaapi/stubs/keepalived.d.lua"

std = "lua51"
read_globals = globals_in("$(ls luaapi/stubs/*.d.lua | grep -vx " .. keepalived_stub .. ")")
read_globals.table = { fields = { "pack", "unpack" } } -- of Lua 5.2
not_globals = { "debug", "dofile", "getfenv", "io", "loadfile", "loadstring", "module", "newproxy", "setfenv" }
max_line_length = false
unused_args = false -- a callback may name all of its arguments

-- Elsewhere, a keyword such as name or weight is a missing local variable.
local keepalived_words = globals_in(keepalived_stub)
for _, file in ipairs(output_of([[grep -rlE --include='*.lua' 'require[ (]*"keepalived"' .]])) do
  files[file] = { read_globals = keepalived_words }
end

files["luaapi/stubs"] = { global = false, unused = false } -- they define the globals
files["**/testdata"] = { allow_defined_top = true, ignore = { "131", "2" } } -- unused names: tests add the code that uses them

exclude_files = {
  ".ci/**",
  "build/**",
  "cmd/luavs/tests/compat/testdata/**", -- records never change

  -- These are wrong on purpose.
  "cmd/luavs/tests/e2e/testdata/editor/**",
  "luaapi/policy/testdata/bad/**",
}
