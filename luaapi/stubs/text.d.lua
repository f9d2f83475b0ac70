---@meta

-- Definitions for the Lua language server: the modules for text and bytes, which are json,
-- bytes, hash, base64, re, url and time. None of their functions waits.

---------------------------------------------------------------------- json --

---@class json
---@field null userdata stands for null in JSON
json = {}

---A table must be a list without holes or a map with string keys. Plain data such as rs.stats is encoded whole.
---@param value any
---@param options? { pretty?: boolean }
---@return string? text
---@return string? reason
function json.encode(value, options) end

---@param text string
---@return any value nil if the text is not valid JSON
---@return string? reason
function json.decode(text) end

---Marks a table as an array, so that an empty one is [] and not {}.
---@generic T: table
---@param list T
---@return T list
function json.array(list) end

--------------------------------------------------------------------- bytes --

---@class bytes
bytes = {}

---Converts numbers and strings to bytes. The format has these letters: > big-endian, < little-endian
---(the default), b and B a byte, i1-i8 and I1-I8 integers, f and d floats, s1-s8 a string after its
---length, z a string and a zero byte, cN a string of N bytes, xN zero bytes.
---@param format string
---@param ... number|string
---@return string
function bytes.pack(format, ...) end

---The reverse of pack. Returns the values, and the position after the last one.
---@param format string
---@param data string
---@param from? integer 1 by default
---@return any value nil if the data is too short
---@return any ...
function bytes.unpack(format, data, from) end

---@param a string
---@param b string of the same length
---@return string
function bytes.xor(a, b) end

---@param data string
---@return string digits
function bytes.hex(data) end

---------------------------------------------------------------------- hash --

---Digests, as raw bytes. Use bytes.hex for hexadecimal digits.
---@class hash
hash = {}

---@param text string
---@return string
function hash.md5(text) end

---@param text string
---@return string
function hash.sha1(text) end

---@param text string
---@return string
function hash.sha256(text) end

---@param text string
---@return string
function hash.sha512(text) end

---@param name "md5"|"sha1"|"sha256"|"sha512"
---@param key string
---@param text string
---@return string
function hash.hmac(name, key, text) end

-------------------------------------------------------------------- base64 --

---@class base64
base64 = {}

---@class luavs.base64.options
---@field [string] luavs.unknown_field
---@field url? boolean use the alphabet for URLs; default false
---@field padding? boolean pad with = at the end; default true

---@param data string
---@param options? luavs.base64.options
---@return string
function base64.encode(data, options) end

---@param text string
---@param options? luavs.base64.options
---@return string? data
---@return string? reason
function base64.decode(text, options) end

------------------------------------------------------------------------ re --

---Regular expressions in the syntax of RE2. An invalid expression raises an error.
---@class re
re = {}

---Returns what the groups of the first match contain, or the whole match if the expression has no groups.
---@param text string
---@param expr string
---@return string? match nil if there is none
---@return string? ...
function re.match(text, expr) end

---Returns the first match as a table: [0] is the whole match, [1] and so on are the groups, which are there by name too.
---@param text string
---@param expr string
---@return table<integer|string, string>?
function re.captures(text, expr) end

---Returns all matches: strings, or tables as re.captures returns them if the expression has groups.
---@param text string
---@param expr string
---@param most? integer
---@return (string|table<integer|string, string>)[]
function re.find_all(text, expr, most) end

---@param text string
---@param expr string
---@param with string $1 and ${name} insert groups, $$ inserts a dollar sign; before a letter, a digit or _, write ${1}
---@param most? integer
---@return string
function re.replace(text, expr, with, most) end

---Splits the text at each match, and returns the parts.
---@param text string
---@param expr string
---@param most? integer the maximum number of parts; the last one has the rest
---@return string[]
function re.split(text, expr, most) end

---@param text string
---@return string expr matches exactly this text
function re.quote(text) end

----------------------------------------------------------------------- url --

---@class url
url = {}

---The parts of a URL. Missing parts are nil.
---@class luavs.url
---@field scheme? string
---@field user? string
---@field password? string
---@field host? string without brackets
---@field port? integer
---@field path? string
---@field query? table<string, string|number|(string|number)[]>
---@field fragment? string
---@field opaque? string the rest of a URL without a path, such as mailto:a@b

---@param text string
---@return luavs.url?
---@return string? reason
function url.parse(text) end

---@param parts luavs.url
---@return string
function url.build(parts) end

---@param text string|number
---@return string
function url.escape(text) end

---@param text string
---@return string?
---@return string? reason
function url.unescape(text) end

---------------------------------------------------------------------- time --

---A time is a number of seconds since 1970 in UTC. A zone is "UTC" (the default), "local"
---or a name such as "Europe/Berlin". A layout is "rfc3339" (the default), "http", "mail" or
---a format such as "%Y-%m-%d %H:%M:%S".
---@class time
time = {}

---@return number seconds
function time.now() end

---@param t number
---@param layout? string
---@param zone? string
---@return string
function time.format(t, layout, zone) end

---@param text string
---@param layout? string
---@param zone? string used if the text has no zone
---@return number? t
---@return string? reason
function time.parse(text, layout, zone) end

---@param t number
---@param zone? string
---@return { year: integer, month: integer, day: integer, hour: integer, min: integer, sec: integer, wday: integer, yday: integer, isdst: boolean }
function time.parts(t, zone) end

---@param zone string
---@param t? number default now
---@return string name such as "CET"
---@return integer offset seconds ahead of UTC
function time.zone(zone, t) end

---@param d luavs.duration
---@return number? seconds
---@return string? reason
function time.duration(d) end
