package policy

import lua "github.com/yuin/gopher-lua"

// This file gives the tests in package policy_test the private names that they need. They cannot be in package policy,
// because their fixture, policytest, imports it.

const (
	IdleSetUpPatience = idleSetUpPatience
	MinTagSweep       = minTagSweep
)

type (
	CheckState  = checkState
	Difference  = difference
	EventResult = eventResult
	RoleWatcher = roleWatcher
)

var (
	DefaultIsolation = defaultIsolation
	EventFields      = eventFields
	FindGlobal       = findGlobal
	NewObjects       = newObjects
	NewRuntime       = newRuntime
	PolicyEvents     = policyEvents
	ServiceEvents    = serviceEvents
)

// A Global describes a row of the table globals.
type Global struct {
	Name                 string
	IsModule, IsReserved bool
}

// Globals describes all rows of the table globals.
func Globals() []Global {
	var rows []Global
	for _, g := range globals {
		rows = append(rows, Global{
			Name:       g.name,
			IsModule:   g.module != nil,
			IsReserved: !g.isReplaceable,
		})
	}
	return rows
}

// A Class is a class of Lua objects, which can list its fields and methods.
type Class interface{ Names() []string }

func (o *objects) Services() Class { return o.services }
func (o *objects) Servers() Class  { return o.servers }
func (o *objects) Events() Class   { return o.events }
func (o *objects) Handlers() Class { return o.handlers }

// SetProblem is the Lua function with which the library reports a problem.
func (p *Policy) SetProblem(L *lua.LState) int { return p.rt.setProblem(L) }

// TagTableCounts returns, for each virtual server, the number of servers whose Lua table of tags is kept.
func (p *Policy) TagTableCounts() []int {
	var counts []int
	for _, tags := range p.rt.tags {
		counts = append(counts, len(tags.servers))
	}
	return counts
}

// DropServices lets the garbage collector free the virtual servers that were built for the engine.
func (p *Policy) DropServices() {
	p.config.Services = nil
	// The indexes of objects have an entry for each server, but are weak, so they retain no Lua value.
	p.rt.objects = newObjects()
}
