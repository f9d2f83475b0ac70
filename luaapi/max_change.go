package luaapi

import (
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/engine"
	"luavs/luaapi/args"
)

// changeWithin is the default length of a step of max_change.
const changeWithin = 10 * time.Second

// maxServers bounds max_change = N.
const maxServers = 1_000_000

// readMaxChange reads max_change = "30%", max_change = 2, or
// max_change = { "30%", within = "10s" }.
func readMaxChange(f *args.Fields) engine.MaxChange {
	const name = "max_change"
	v := f.Value(name)
	switch v := v.(type) {
	case *lua.LNilType:
		return engine.MaxChange{}
	case *lua.LTable:
		return readMaxChangeTable(f.Sub(name))
	default:
		m, ok := maxChange(v)
		if !ok {
			f.Mistake(name, wantMaxChange, args.Show(v))
		}
		return m
	}
}

const wantMaxChange = `want a share of the servers in rotation such as "30%%", above 0%% and up to 100%%, or a number of servers from 1 up, got %s`

func readMaxChangeTable(f *args.Fields) engine.MaxChange {
	items := f.List()
	within := f.Duration("within", changeWithin, time.Second)
	if len(items) != 1 {
		f.Mistake("", `want an amount and optionally a time, as in max_change = { "30%%", within = "10s" }`)
		return engine.MaxChange{}
	}
	m, ok := maxChange(items[0])
	if !ok && items[0] != lua.LNil {
		f.Mistake("1", wantMaxChange, args.Show(items[0]))
	}
	m.Within = within
	return m
}

// maxChange reads "30%" or 2.
func maxChange(v lua.LValue) (engine.MaxChange, bool) {
	m := engine.MaxChange{Within: changeWithin}
	if n, ok := args.Whole(v, 1, maxServers); ok {
		m.Servers = n
		return m, true
	}
	percent, ok := parsePercent(v)
	m.Percent = percent
	return m, ok
}

// parsePercent returns 30 for "30%". It accepts shares above 0% and up to 100%.
func parsePercent(v lua.LValue) (percent float64, ok bool) {
	text, _ := v.(lua.LString)
	percent, ok = check.ParsePercent(string(text))
	return percent, ok && percent > 0 && percent <= 100
}
