---@meta

-- Definitions for the Lua language server: the modules for the machine that LuaVS runs on,
-- which are exec, file, env, data, store, log and metrics.

---------------------------------------------------------------------- exec --

---@class exec
exec = {}

---@class luavs.exec.command: luavs.exec.options
---@field [integer] string|number the program and its arguments; no shell is involved, and a name without / is looked up in the system's directories

---The result of a program that has ended. Read-only.
---@class luavs.exec.result
---@field ok boolean the exit code is 0
---@field code integer the exit code; -1 if a signal ended the program
---@field signal? string such as "SIGKILL"
---@field stdout string
---@field stderr string
---@field truncated boolean the program wrote more than output_limit
---@field took number seconds

---@class luavs.exec.options
---@field [string] luavs.unknown_field
---@field timeout? luavs.duration default: in a job its timeout, or until its next run but one (in a roll at most an hour); in a remedy 5 minutes; else 5 s, or most of a longer check's. Then the program gets SIGTERM, and SIGKILL 2 s later. Without this field, a handler only stops waiting for it
---@field stdin? string
---@field env? table<string, string|number> environment variables, in addition to PATH and LANG=C
---@field dir? string the working directory; default /
---@field user? string the user to run as, one of --exec-user; default the first of them
---@field output_limit? integer bytes to keep of stdout and of stderr; default 1 MiB, up to 16 MiB

---Runs a program to its end. If it fails and the result is dropped, that is a problem, and a job stops there.
---@param command luavs.exec.command
---@param options? luavs.exec.options
---@return luavs.exec.result?
---@return string? reason why the program could not start, or that it ran too long
---@return "local"|"timeout"|nil cause
function exec.run(command, options) end

---@class luavs.exec.start
---@field [integer] string|number the program and its arguments
---@field wait? luavs.duration how long to wait for its end; by default, not at all
---@field stdin? string
---@field env? table<string, string|number>
---@field dir? string
---@field user? string

---Starts a program that runs to its end, even across a reload. A failure after `wait` is a problem
---for an hour, or until the same command succeeds, unless it is due to SIGTERM or set-up code started the program.
---@param command luavs.exec.start
---@param options? luavs.exec.start
---@return true?
---@return string? reason why the program could not start, or failed within `wait`
---@return "local"? cause if it could not start
function exec.start(command, options) end

---Runs a command line with /bin/sh.
---@param line string quote any text from outside with exec.quote
---@param options? luavs.exec.options
---@return luavs.exec.result?
---@return string? reason
---@return "local"|"timeout"|nil cause
function exec.shell(line, options) end

---Quotes words for use in a shell command line.
---@param ... string|number
---@return string
function exec.quote(...) end

---------------------------------------------------------------------- file --

---Reads files in the directories that --allow-files names. It refuses pipes, devices, sockets, /proc/PID/environ,
---and symbolic links that are absolute or leave the directory.
---@class file
file = {}

---@param path string an absolute path
---@param options? { max?: integer } the largest file to read, in bytes; default 1 MiB, at most 16 MiB
---@return string?
---@return string? reason
---@return "local"? cause unless the file is missing
function file.read(path, options) end

---Returns the content of a YAML or JSON file.
---@param path string
---@param options? { max?: integer }
---@return any value
---@return string? reason
---@return "local"? cause unless the file is missing
function file.yaml(path, options) end

---Returns the lines of a file, without line ends.
---@param path string
---@param options? { max?: integer }
---@return string[]?
---@return string? reason
---@return "local"? cause unless the file is missing
function file.lines(path, options) end

---@param path string
---@return boolean?
---@return string? reason
---@return "local"? cause
function file.exists(path) end

---Read-only.
---@class luavs.file.info
---@field size integer bytes
---@field modified number a time as os.time returns it
---@field folder boolean it is a directory

---@param path string
---@return luavs.file.info?
---@return string? reason
---@return "local"? cause unless the file is missing
function file.info(path) end

---Calls f when the file is created, changed or deleted. For file systems that report no
---changes, LuaVS also looks at the file every second.
---@param path string
---@param f fun(path: string)
---@param options? { every?: luavs.duration } how often to look at the file; default 1 s
---@return luavs.Job
function file.watch(path, f, options) end

----------------------------------------------------------------------- env --

---@class env
env = {}

---Returns an environment variable that --allow-env names.
---@param name string
---@param default? string
---@return string?
function env.get(name, default) end

---------------------------------------------------------------------- data --

---@class data
data = {}

---Reads a file in the policy's directory or below, while the policy loads. A .json or .yaml file gives
---the value that json.decode returns, a .csv file a list of tables with the names of its first
---row, a .txt file a list of lines. When the file changes, LuaVS reloads the policy.
---YAML has one document, in which anchors, aliases and << work; 010 is ten, and 0o10 is octal.
---@param name string
---@return any
function data.load(name) end

---With url, the options of http.get apply too.
---@class luavs.follow.options: luavs.http.options
---@field url? string a JSON document to poll
---@field every? luavs.duration the interval for url; default "30s"
---@field watch? fun(publish: fun(value: table?, reason: string?)) publishes the whole value after each change
---@field allow_empty? boolean accept an empty list or object; default false
---@field each? fun(item: any, name: string) declares the virtual servers of one item, after the rest of the file has run; none of them may have an fwmark
---@field networks? string|string[] where each may declare virtual servers; required with each
---@field max_remove? integer how many virtual servers one change may remove; default 1

---Returns the last good value of a URL or a watch function without waiting, or nil if none has arrived yet.
---When the value changes, LuaVS reloads the policy. The value is saved across restarts.
---@param name string identifies the value across reloads
---@return fun(options: luavs.follow.options): table?
function data.follow(name) end

--------------------------------------------------------------------- store --

---Stores values of this policy. They survive a reload and a restart. LuaVS's own records, such as those
---of remedies, are neither listed nor counted towards the limit.
---@class store
store = {}

---Returns a stored value. Can be called while the policy loads.
---@generic T
---@param name string
---@param default? T returned if there is no such value
---@return any value
---@return string? reason
function store.get(name, default) end

---@param name string at most 256 bytes
---@param value any anything that json.encode accepts, at most 65536 bytes as JSON; nil deletes the value
---@param options? { ttl?: luavs.duration } how long to keep the value, including time in which LuaVS is stopped; without ttl, until it is deleted
---@return true? done
---@return string? reason
function store.set(name, value, options) end

---@param name string
---@return boolean was true if the value existed
function store.delete(name) end

---Returns the names of stored values. Can be called while the policy loads.
---@param prefix? string only names that begin with this
---@return string[] names sorted
function store.keys(prefix) end

---Returns the director that has set a value, or nil without share.
---@param name string
---@return string?
function store.set_by(name) end

----------------------------------------------------------------------- log --

---@class log
log = {}

---@param message any
---@param ... any more of the message; a last table has the fields
function log.debug(message, ...) end

---@param message any
---@param ... any more of the message; a last table has the fields
function log.info(message, ...) end

---@param message any
---@param ... any more of the message; a last table has the fields
function log.warn(message, ...) end

---@param message any
---@param ... any more of the message; a last table has the fields
function log.error(message, ...) end

------------------------------------------------------------------- metrics --

---Your own metrics, which Prometheus reads together with those of LuaVS.
---@class metrics
metrics = {}

---@class luavs.counter
local counter = {}

---@param n? number 1 by default, never negative
---@param labels? table<string, string|number>
---@return true?
---@return string? reason
function counter:add(n, labels) end

---Removes the time series with exactly these labels, if there is one.
---@param labels? table<string, string|number>
---@return true?
---@return string? reason
function counter:delete(labels) end

---@class luavs.gauge
local gauge = {}

---@param n? number 1 by default
---@param labels? table<string, string|number>
---@return true?
---@return string? reason
function gauge:add(n, labels) end

---@param n number
---@param labels? table<string, string|number>
---@return true?
---@return string? reason
function gauge:set(n, labels) end

---Removes the time series with exactly these labels, if there is one.
---@param labels? table<string, string|number>
---@return true?
---@return string? reason
function gauge:delete(labels) end

---Creates a counter, which can only increase.
---@param name string letters, digits and _
---@param help? string
---@return luavs.counter
function metrics.counter(name, help) end

---Creates a gauge, which can increase and decrease.
---@param name string letters, digits and _
---@param help? string
---@return luavs.gauge
function metrics.gauge(name, help) end
