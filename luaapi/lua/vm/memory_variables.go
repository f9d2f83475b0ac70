package vm

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unsafe"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/lua/bytecode"
)

// A message names at most maxNamed variables, each of which holds at least minNamedPercent of the memory.
const (
	maxNamed        = 5
	minNamedPercent = 2
)

// A variable stands for all variables of one name in one file. Names come only from code, never from keys or values,
// which may be secret.
type variable struct{ name, file string }

// A holding is what a variable holds.
type holding struct {
	variable
	tally
	ownEntries int // those that are not in nested tables
}

func (h *holding) String() string {
	text := fmt.Sprintf("'%s' in %s (%s", h.name, h.file, megabytes(roundSize(h.bytes)))
	if h.ownEntries == 1 {
		text += ", 1 entry"
	} else if h.ownEntries > 1 {
		text += fmt.Sprintf(", %d entries", h.ownEntries)
	}
	if nested := h.entries - h.ownEntries; nested > 0 {
		text += fmt.Sprintf(", %d more in nested tables", nested)
	}
	if h.emptySlots*slotSize > h.bytes/2 {
		text += "; a large integer key reserves room for all smaller ones, so use tostring(key)"
	}
	return text + ")"
}

// roundSize rounds a size of 1 MB or more to the nearest MB.
func roundSize(bytes int) int {
	const mb = 1 << 20
	if bytes < mb {
		return bytes
	}
	return (bytes + mb/2) / mb * mb
}

// A census attributes each value to the first variable through which it is found.
type census struct {
	meter    memoryMeter
	holdings map[variable]*holding
}

// takeCensus attributes what a meter has found to variables.
func (v *VM) takeCensus(found *memoryMeter) map[variable]*holding {
	c := census{meter: memoryMeter{seen: addressSet{}, skipsVariables: true}, holdings: map[variable]*holding{}}
	// Functions refer to the table of globals, which must not count as a part of whatever holds them.
	globals := v.main.G.Global
	c.meter.seen.add(unsafe.Pointer(globals))
	seen := addressSet{}
	for _, f := range found.functions {
		c.addUpvalues(f)
		eachProto(f.Proto, seen, func(p *lua.FunctionProto) { c.addGlobals(p, f.Env) })
	}
	// The locals of running functions follow, because they often refer to a part of a lasting variable.
	for _, l := range found.threads {
		c.addLocals(l)
	}
	c.meter.pending = append(c.meter.pending, globals)
	c.add(variable{"_G", v.Name()}, globals)
	return c.holdings
}

// largestVariables returns the end of a message, which names the variables that hold most of what a meter has found.
// It is empty if none holds much.
func (v *VM) largestVariables(found *memoryMeter) string {
	largestFirst := slices.SortedFunc(maps.Values(v.takeCensus(found)), func(a, b *holding) int {
		return cmp.Or(cmp.Compare(b.bytes, a.bytes), cmp.Compare(a.name, b.name))
	})
	var texts []string
	for _, h := range largestFirst[:min(len(largestFirst), maxNamed)] {
		if h.bytes >= found.bytes/100*minNamedPercent {
			texts = append(texts, h.String())
		}
	}
	if texts == nil {
		return ""
	}
	return "; largest variables: " + strings.Join(texts, ", ")
}

func (c *census) add(owner variable, value lua.LValue) {
	if strings.HasPrefix(owner.file, `[string "`) {
		owner.file = "code from load" // Its name quotes the string that was loaded.
	}
	h := c.holdings[owner]
	if h == nil {
		h = &holding{variable: owner}
		c.holdings[owner] = h
	}
	m := &c.meter
	m.tally = h.tally
	m.add(value)
	if len(m.pending) > 0 {
		m.addNextPending()
	}
	h.ownEntries += m.entries - h.entries
	m.addAllPending()
	h.tally = m.tally
}

func (c *census) addUpvalues(f *lua.LFunction) {
	for i, u := range f.Upvalues {
		if u != nil {
			c.add(variable{f.Proto.DbgUpvalues[i], f.Proto.SourceName}, u.Value())
		}
	}
}

// addGlobals adds the global variables that some code uses.
func (c *census) addGlobals(p *lua.FunctionProto, globals *lua.LTable) {
	for _, instruction := range p.Code {
		if op := bytecode.Operation(instruction); op != lua.OP_GETGLOBAL && op != lua.OP_SETGLOBAL {
			continue
		}
		name := p.Constants[bytecode.Bx(instruction)].String()
		c.add(variable{name, p.SourceName}, globals.RawGetString(name))
	}
}

// addLocals adds the local variables of a thread. Callers come first, so that a table is not named after a parameter.
func (c *census) addLocals(l *lua.LState) {
	var frames []*frameInternals
	for f := threadInternalsOf(l).currentFrame; f != nil; f = f.Parent {
		if f.runsLua() {
			frames = append(frames, f)
		}
	}
	for _, f := range slices.Backward(frames) {
		p, registers := f.Fn.Proto, threadStack(l)[f.LocalBase:]
		for i, value := range registers[:min(len(registers), int(p.NumUsedRegisters))] {
			name := cmp.Or(nameOfDeclared(p, f.Pc-1, i), nameOfLocal(p.DbgLocals, f.Pc-1, i))
			if name != "" && !isHidden(name) {
				c.add(variable{name, p.SourceName}, value)
			}
		}
	}
}
