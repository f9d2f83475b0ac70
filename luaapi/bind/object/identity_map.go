package object

import (
	"maps"
	"weak"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/undo"
)

// This file gives each thing one Lua object, so that the object works as the key of a table.

// minSweep is the size below which a [IdentityMap] is not worth cleaning up.
const minSweep = 64

// A IdentityMap remembers an object for as long as Lua refers to it, and no longer, because a registry may keep listing new
// servers. The zero value is empty. The VM lock guards it.
type IdentityMap[K comparable] struct {
	objects map[K]weak.Pointer[lua.LUserData]
	sweepAt int
}

// Intern returns the object for a key. That is fresh, unless Lua still has an earlier one, which then gets the Go value
// of fresh.
func (m *IdentityMap[K]) Intern(log *undo.Log, key K, fresh *lua.LUserData) *lua.LUserData {
	known := m.objects[key].Value()
	if known == nil {
		m.Set(log, key, fresh)
		return fresh
	}
	undo.Save(log, &known.Value)
	known.Value = fresh.Value
	return known
}

// Set makes an object the one for a key.
func (m *IdentityMap[K]) Set(log *undo.Log, key K, object *lua.LUserData) {
	undo.Save(log, m)
	if m.objects == nil {
		m.objects = map[K]weak.Pointer[lua.LUserData]{}
	}
	// A sweep at each doubling has a constant cost for each object.
	if len(m.objects) >= m.sweepAt {
		maps.DeleteFunc(m.objects, func(_ K, p weak.Pointer[lua.LUserData]) bool { return p.Value() == nil })
		m.sweepAt = max(minSweep, 2*len(m.objects))
	}
	undo.SaveEntry(log, m.objects, key)
	m.objects[key] = weak.Make(object)
}
