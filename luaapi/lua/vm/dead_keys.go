package vm

import (
	"maps"
	"unsafe"

	lua "github.com/yuin/gopher-lua"
)

// gopher-lua keeps the key of a deleted entry, a dead key, so that next can continue from it. This file drops the dead
// keys from which no traversal can continue, because the script no longer has an equal value.

// No script can use these as keys.
var (
	// noKey takes the place of a dropped key in a table's list of keys.
	noKey lua.LValue = lua.LNil

	// lastReturned has, in the index of that list, the position of the key that next has returned last.
	lastReturned lua.LValue = &lua.LUserData{}
)

// baseNext is next(t [, key]). The key that it returns keeps its position even if the script holds it only in another
// form, or in the store.
func baseNext(L *lua.LState) int {
	t := L.CheckTable(1)
	key, value := t.Next(L.Get(2))
	L.Push(key)
	positions := internalsOf(t).k2i
	if key == lua.LNil {
		delete(positions, lastReturned)
		return 1
	}
	if position, isListed := positions[key]; isListed && lua.LVCanConvToString(key) {
		positions[lastReturned] = position
	}
	L.Push(value)
	return 2
}

func (t *tableInternals) liveKeys() int { return len(t.strdict) + len(t.dict) }

// deadKeys returns the number of dead keys.
func (t *tableInternals) deadKeys() int {
	dead := len(t.k2i) - t.liveKeys()
	if dead == 0 {
		return 0
	}
	if _, hasLast := t.k2i[lastReturned]; hasLast {
		dead--
	}
	return dead
}

// deadPositions returns the positions of the dead keys of a table, except the one that next has returned last.
func deadPositions(t *lua.LTable) (dead []int) {
	in := internalsOf(t)
	last, hasLast := in.k2i[lastReturned]
	for i, key := range in.keys {
		isLast := hasLast && i == last
		if key != noKey && !isLast && t.RawGetH(key) == lua.LNil {
			dead = append(dead, i)
		}
	}
	return dead
}

// dropDeadKeys drops the unreachable dead keys of the tables that a meter has found, and corrects its count.
func (v *VM) dropDeadKeys(m *memoryMeter) {
	positions := make([][]int, len(m.withDeadKeys))
	unreachable := keySet{keys: map[lua.LValue]bool{}}
	for i, t := range m.withDeadKeys {
		positions[i] = deadPositions(t)
		for _, at := range positions[i] {
			unreachable.add(internalsOf(t).keys[at])
		}
	}
	v.removeReachable(&unreachable, m.functions)

	for i, t := range m.withDeadKeys {
		in := internalsOf(t)
		before := in.deadKeys()
		for _, at := range positions[i] {
			key := in.keys[at]
			if unreachable.keys[key] {
				in.drop(at)
			} else {
				m.add(key)
			}
		}
		dropped := before - in.deadKeys()
		m.bytes -= dropped * deadKeySize
		if dropped > 0 && !in.isCompact() {
			in.compact()
		}
	}
}

// removeReachable removes the values that the script has from a set, including the constants of its functions.
func (v *VM) removeReachable(s *keySet, functions []*lua.LFunction) {
	seen := addressSet{}
	for _, f := range functions {
		eachProto(f.Proto, seen, func(p *lua.FunctionProto) {
			for _, constant := range p.Constants {
				s.remove(constant)
			}
		})
	}
	if len(s.keys) > 0 {
		search := memoryMeter{seen: addressSet{}, sought: s}
		search.addVM(v)
	}
}

// eachProto visits the code of a function and of the functions inside it, unless it was seen before.
func eachProto(p *lua.FunctionProto, seen addressSet, visit func(*lua.FunctionProto)) {
	isNew := seen.add(unsafe.Pointer(p))
	if !isNew {
		return
	}
	visit(p)
	for _, inner := range p.FunctionPrototypes {
		eachProto(inner, seen, visit)
	}
}

// drop forgets the dead key at a position.
func (t *tableInternals) drop(position int) {
	delete(t.k2i, t.keys[position])
	t.keys[position] = noKey
}

// isCompact reports whether most of the list of keys is in use. The list must also begin with noKey: given an unknown
// key, gopher-lua continues after the first position, and then misses no entry.
func (t *tableInternals) isCompact() bool { return t.keys[0] == noKey && 2*len(t.k2i) > len(t.keys) }

// tolerateUnknownKeys makes the list of keys begin with noKey, so that next misses no entry after an unknown key.
func (t *tableInternals) tolerateUnknownKeys() {
	if len(t.keys) > 0 && t.keys[0] != noKey {
		t.compact()
	}
}

// compact closes the gaps in the list of keys, and keeps their order.
func (t *tableInternals) compact() {
	last, hasLast := t.k2i[lastReturned]
	keys := append(make([]lua.LValue, 0, len(t.k2i)+1), noKey)
	positions := make(map[lua.LValue]int, len(t.k2i))
	for i, key := range t.keys {
		if key == noKey {
			continue
		}
		if hasLast && i == last {
			positions[lastReturned] = len(keys)
		}
		positions[key] = len(keys)
		keys = append(keys, key)
	}
	t.keys, t.k2i = keys, positions
	t.strdict, t.dict = shrunk(t.strdict), shrunk(t.dict)
}

// shrunk returns a copy of a map without its spare room, which Go never frees and [maps.Clone] would copy.
func shrunk[K comparable](m map[K]lua.LValue) map[K]lua.LValue {
	if m == nil {
		return nil
	}
	small := make(map[K]lua.LValue, len(m))
	maps.Copy(small, m)
	return small
}

// A keySet is a set of Lua values.
type keySet struct {
	keys    map[lua.LValue]bool
	longest int // the length of the longest string, so that longer ones need no hash
}

func (s *keySet) add(key lua.LValue) {
	text, _ := key.(lua.LString)
	s.longest = max(s.longest, len(text))
	s.keys[key] = true
}

func (s *keySet) remove(value lua.LValue) {
	if text, _ := value.(lua.LString); len(text) <= s.longest {
		delete(s.keys, value)
	}
}
