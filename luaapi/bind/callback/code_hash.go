package callback

import (
	"fmt"
	"hash/crc32"
	"io"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/store/identity"
)

// These limits keep a code hash cheap, even if each of many functions refers to a whole inventory.
const (
	maxHashedValues = 200
	maxHashedTable  = 32
)

// A HashSubject is the Go value of a Lua object that stands for the same thing in each version of a policy.
type HashSubject interface{ Subject() string }

// CodeHashOf returns the code hash of a declaration's functions and settings. It follows captured variables and small
// tables, the nearest first. The caller holds the VM lock.
func CodeHashOf(values ...lua.LValue) identity.CodeHash {
	code := crc32.NewIEEE()
	for _, v := range values {
		if f, isFunction := v.(*lua.LFunction); isFunction {
			io.WriteString(code, HashOfCode(f))
		}
	}

	all := crc32.NewIEEE()
	queue := append([]lua.LValue{}, values...)
	for i := 0; i < min(len(queue), maxHashedValues); i++ {
		text, parts := outline(queue[i])
		fmt.Fprintln(all, text, len(parts))
		queue = append(queue, parts...)
	}
	return identity.CodeHash{Code: uint16(code.Sum32()), Values: uint16(all.Sum32())}
}

// maxRevisionValues limits a revision, which reaches further than a code hash and also meets the modules of LuaVS.
const maxRevisionValues = 1000

// RevisionOf returns a hash that changes when a function is edited, or something that it uses. Unlike a code hash, it
// follows global variables too. The caller holds the VM lock.
func RevisionOf(f *lua.LFunction) uint32 {
	sum, isExpanded := crc32.NewIEEE(), map[lua.LValue]bool{}
	queue := []lua.LValue{f}
	for i := 0; i < min(len(queue), maxRevisionValues); i++ {
		v := queue[i]
		text, parts := outline(v)
		fmt.Fprintln(sum, text, len(parts))
		if isExpanded[v] {
			continue
		}
		isExpanded[v] = true
		queue = append(queue, parts...)
		if IsPolicyCode(v) {
			queue = append(queue, globalsOf(v.(*lua.LFunction))...)
		}
	}
	return sum.Sum32()
}

// globalsOf returns the values of the global variables that the text of a function reads.
func globalsOf(f *lua.LFunction) (values []lua.LValue) {
	for queue := []*lua.FunctionProto{f.Proto}; len(queue) > 0; queue = queue[1:] {
		values = append(values, globalsReadBy(queue[0], f.Env)...)
		queue = append(queue, queue[0].FunctionPrototypes...)
	}
	return values
}

// outline returns what a value itself adds to a code hash, and the values that it refers to.
func outline(v lua.LValue) (text string, parts []lua.LValue) {
	switch v := v.(type) {
	case *lua.LFunction:
		if IsPolicyCode(v) {
			text = HashOfCode(v)
		}
		for _, u := range v.Upvalues {
			if u != nil {
				parts = append(parts, u.Value())
			}
		}
		return text, parts
	case *lua.LTable:
		return "", smallContent(v)
	case *lua.LUserData:
		if object, ok := v.Value.(HashSubject); ok {
			return object.Subject(), nil
		}
	}
	return plainText(v), nil
}

// smallContent returns the keys and values of a table, or nothing if it is large.
func smallContent(t *lua.LTable) (content []lua.LValue) {
	var keys []lua.LValue
	for k, _ := t.Next(lua.LNil); k != lua.LNil; k, _ = t.Next(k) {
		if len(keys) == maxHashedTable {
			return nil
		}
		keys = append(keys, k)
	}
	sortKeys(keys)
	for _, k := range keys {
		content = append(content, k, t.RawGet(k))
	}
	return content
}
