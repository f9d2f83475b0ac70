package checklib

import (
	"math"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks"
	"luavs/luaapi/bind/args"
)

const maxInterfaceName = 15

// readProcess reads check.process {...}.
func readProcess(f *args.Fields, _ Route) Probe {
	p := checks.Process{Name: readSubject(f), Match: readPattern(f, "match"), Max: f.Int("max", checks.NoMax, 0, math.MaxInt32)}
	usualMin := 1
	if p.Max == 0 {
		usualMin = 0
	}
	p.Min = f.Int("min", usualMin, 0, math.MaxInt32)
	switch hasMatch := lua.LVAsString(f.Value("match")) != ""; {
	case hasMatch == (p.Name != ""):
		f.Mistake("", `want either a name, as in check.process "haproxy", or match, a pattern for the command line`)
	case strings.HasPrefix(p.Name, "/"):
		f.Mistake("1", "want the name of a process without its directory, got %q; match tests the whole command line", p.Name)
	case p.Max != checks.NoMax && p.Max < p.Min:
		f.Mistake("max", "%d is less than min = %d", p.Max, p.Min)
	case p.Max == checks.NoMax && p.Min == 0:
		f.Mistake("min", "0 needs max, or the check could never fail")
	}
	return p
}

// readInterface reads check.interface {...}.
func readInterface(f *args.Fields, _ Route) Probe {
	name := readSubject(f)
	isInvalid := func(r rune) bool { return r <= ' ' || r == '/' || r == ':' }
	if name == "" || len(name) > maxInterfaceName || strings.ContainsFunc(name, isInvalid) {
		f.Mistake("", `want the name of an interface, as in check.interface "eth0", got %q`, name)
	}
	return checks.Interface{Name: name}
}

// readSubject returns the string in the list part of a table; empty if there is none.
func readSubject(f *args.Fields) string {
	items := f.List()
	if len(items) == 0 {
		return ""
	}
	if len(items) > 1 {
		f.Mistake("2", "want one name; write a check for each")
	}
	name, ok := items[0].(lua.LString)
	if !ok {
		f.Mistake("1", "want a name, got %s", args.Show(items[0]))
	}
	return string(name)
}
