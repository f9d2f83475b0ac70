package ipvslib

import (
	"strconv"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/ipvs"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/object"
)

// infoView is what ipvs.info returns.
type infoView struct {
	Version         string
	ConnectionTable int // buckets
}

// timeoutsView is what ipvs.timeouts returns, in seconds.
type timeoutsView struct{ TCP, TCPFIN, UDP float64 }

// info implements ipvs.info().
func (m *Module) info(L *lua.LState) int {
	m.Host.RequireActive(L, "ipvs.info")
	i, err := m.Host.Kernel.Info()
	raise(L, err)
	L.Push(object.View(L, "info", infoView{i.Version, i.ConnectionTable}))
	return 1
}

// timeouts implements ipvs.timeouts() and ipvs.timeouts{...}, which changes the given
// ones first.
func (m *Module) timeouts(L *lua.LState) int {
	const what = "ipvs.timeouts"
	m.rejectInBatch(L, what)
	if L.Get(1) != lua.LNil {
		raise(L, m.Host.Kernel.SetTimeouts(readTimeouts(L, what)))
	}
	t, err := m.Host.Kernel.Timeouts()
	raise(L, err)
	L.Push(object.View(L, "timeouts", timeoutsView{t.TCP.Seconds(), t.TCPFIN.Seconds(), t.UDP.Seconds()}))
	return 1
}

func readTimeouts(L *lua.LState, what string) ipvs.Timeouts {
	f := args.Optional(L, 1, what)
	t := ipvs.Timeouts{
		TCP:    f.Duration("tcp", 0, time.Second),
		TCPFIN: f.Duration("tcpfin", 0, time.Second),
		UDP:    f.Duration("udp", 0, time.Second),
	}
	if t == (ipvs.Timeouts{}) && len(f.Done()) == 0 {
		f.Mistake("", "want at least one of tcp, tcpfin and udp")
	}
	f.Raise()
	return t
}

// sysctl implements ipvs.sysctl(name) and ipvs.sysctl(name, value). It returns a number if
// the value is a single number, and otherwise a string.
func (m *Module) sysctl(L *lua.LState) int {
	const what = "ipvs.sysctl"
	m.rejectInBatch(L, what)
	name := object.ArgText(L, 1, what)
	if L.GetTop() > 1 {
		raise(L, m.Host.Kernel.SetSysctl(name, sysctlText(L, what)))
	}
	value, err := m.Host.Kernel.Sysctl(name)
	raise(L, err)
	if n, err := strconv.ParseInt(value, 10, 53); err == nil {
		L.Push(lua.LNumber(n))
	} else {
		L.Push(lua.LString(value))
	}
	return 1
}

// sysctlText reads the new value. True and false stand for 1 and 0.
func sysctlText(L *lua.LState, what string) string {
	switch v := L.Get(2).(type) {
	case lua.LString:
		return string(v)
	case lua.LBool:
		if v {
			return "1"
		}
		return "0"
	case lua.LNumber:
		if float64(v) == float64(int64(v)) {
			return strconv.FormatInt(int64(v), 10)
		}
	}
	L.RaiseError("%s: argument 2: want an integer, a string, true or false, got %s", what, args.Show(L.Get(2)))
	return ""
}
