package checklib

import (
	"sync"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/connect"
	"luavs/checks/poller"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/modules/stdlib"
)

// This file lets the poller run the probes of lib/check. A probe is a coroutine there, which yields when it needs data,
// so a run costs no goroutine, context or timer. CONTRIBUTING.md says what such a probe may use.

// PolledKinds are the checks of the library whose probes can run here.
var PolledKinds = []string{"amqp", "ftp", "imap", "ldap", "memcached", "nntp", "pop3", "redis", "smtp"}

// A PolledCheck is a probe with its settings. It runs no code of its policy, so a run can outlast a reload.
type PolledCheck struct {
	probe    lua.LValue
	settings *lua.LTable
	route    connect.Route
}

// NewPolledCheck returns the check that a file of the library defines. It takes over the table of settings.
func NewPolledCheck(file *lua.FunctionProto, settings *lua.LTable, route connect.Route) (*PolledCheck, error) {
	probe, err := sharedInterpreter().probeOf(file)
	if err != nil {
		return nil, err
	}
	return &PolledCheck{probe: probe, settings: settings, route: route}, nil
}

// NewSession starts a run.
func (c *PolledCheck) NewSession() poller.Session {
	s := idleSessions.Get().(*session)
	s.check = c
	return s
}

// An interpreter is the Lua state of all probes. It runs no code of a policy, so no policy can hold up the poller.
type interpreter struct {
	mu     sync.Mutex // guards the other fields, and all Lua values
	state  *lua.LState
	driver *lua.LFunction
	probes map[*lua.FunctionProto]lua.LValue

	// defined is the probe of the file that has run last.
	defined lua.LValue

	// current is the session whose probe is running.
	current *session
}

var sharedInterpreter = sync.OnceValue(newInterpreter)

// driverText runs one probe after another, because gopher-lua cannot use a coroutine again once it has ended. The
// function finish yields until the next run.
const driverText = `
local probe, settings = ...
while true do
  probe, settings = finish(probe(nil, settings))
end`

// queued is what connection:send returns in place of true. The data leaves only when the probe waits or ends, so a probe
// that passes this value to try, or returns it, makes its run fail if the data cannot be sent then.
var queued lua.LValue = &lua.LUserData{Metatable: lua.LNil}

func newInterpreter() *interpreter {
	L := vm.New(vm.Options{}).State()
	driver, err := L.LoadString(driverText)
	if err != nil {
		panic(err) // The text is a constant.
	}
	in := &interpreter{state: L, driver: driver, probes: map[*lua.FunctionProto]lua.LValue{}}

	modules := stdlib.Modules(&host.Host{Limits: host.DefaultLimits()}, L, nil)
	L.SetGlobal("bytes", modules["bytes"]())
	L.SetGlobal("check", L.SetFuncs(L.NewTable(), map[string]lua.LGFunction{"define": in.define}))
	L.SetGlobal("tcp", in.newTCP())
	L.SetGlobal("try", in.newTry())
	L.SetGlobal("finish", L.NewFunction(func(L *lua.LState) int { return in.current.finish(L) }))
	return in
}

// define implements check.define(NAME, DEFAULTS, PROBE).
func (in *interpreter) define(L *lua.LState) int {
	in.defined = L.CheckFunction(3)
	return 0
}

// newTCP returns the module tcp. Its function connect cannot fail, because the poller connects when the probe first waits.
func (in *interpreter) newTCP() *lua.LTable {
	conn := in.state.SetFuncs(in.state.NewTable(), map[string]lua.LGFunction{
		"send":    func(L *lua.LState) int { return in.current.send(L) },
		"receive": func(L *lua.LState) int { return in.current.receive(L) },
	})
	connect := func(L *lua.LState) int {
		L.Push(conn)
		return 1
	}
	return in.state.SetFuncs(in.state.NewTable(), map[string]lua.LGFunction{"connect": connect})
}

// newTry returns the function try, which also knows [queued].
func (in *interpreter) newTry() *lua.LFunction {
	try := host.NewTry(in.state).GFunction
	return in.state.NewFunction(func(L *lua.LState) int {
		if L.Get(1) == queued {
			in.current.mustSend = true
		}
		return try(L)
	})
}

// probeOf returns the probe that a file defines. Each file runs only once.
func (in *interpreter) probeOf(file *lua.FunctionProto) (lua.LValue, error) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.probes[file] == nil {
		err := in.state.CallByParam(lua.P{Fn: in.state.NewFunctionFromProto(file), Protect: true})
		if err != nil {
			return nil, err
		}
		in.probes[file] = in.defined
	}
	return in.probes[file], nil
}

// resume continues the probe of a session until it waits or ends. After an error, its thread is dead.
func (in *interpreter) resume(s *session, values ...lua.LValue) error {
	in.mu.Lock()
	defer in.mu.Unlock()
	if s.thread == nil {
		s.thread, _ = in.state.NewThread() // Without a context, there is nothing to cancel.
	}
	in.current = s
	_, err, _ := in.state.Resume(s.thread, in.driver, values...)
	return err
}
