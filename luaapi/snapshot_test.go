package luaapi

import (
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"strings"

	"github.com/google/go-cmp/cmp"
	lua "github.com/yuin/gopher-lua"
)

// A loaderSnapshot has the content of all Go and Lua objects that a loader leads to. It finds them by reflection, so it
// includes state that is added later. It cannot see the variables of Go closures.
type loaderSnapshot map[objectID]objectState

type objectID struct {
	address uintptr
	of      reflect.Type
}

type objectState struct {
	value   reflect.Value // so that its address is not reused
	path    string
	content map[string]string // by field or key; other objects appear as their addresses
}

// notDeclared matches the types and fields whose changes declare nothing.
var notDeclared = regexp.MustCompile(`^(` + strings.Join([]string{
	`undo\.Log`,
	`lua\.(LState|registry|FunctionProto)`, `syntax\.Chunk`, `vm\.VM\.(idle|memory|tasks)`, // they run the code
	`object\.Class\[.*`, // it makes its metatable at its first use
	`luaapi\.\w+\.(used|everHadTable|everHadService)`, // an invalid item must not cause an error in the file
	`beside\.Folder`,                  // a file that was read stays watched, because an edit may repair the item
	`luaapi\.moduleLoader\.userFiles`, // a function of a required file may still be in a variable
}, "|") + `)$`)

func takeSnapshot(ld *loader) loaderSnapshot {
	s, shared := loaderSnapshot{}, ld.rt.VM.State().G
	s.add(map[string]string{}, "loader", reflect.ValueOf(ld))
	s.add(map[string]string{}, "_G", reflect.ValueOf(shared.Global))
	s.add(map[string]string{}, "registry", reflect.ValueOf(shared.Registry))
	return s
}

// changes returns the paths of the objects that have another content in a later snapshot.
func (s loaderSnapshot) changes(later loaderSnapshot) (paths []string) {
	for id, before := range s {
		after, isReachable := later[id]
		if isReachable && !maps.Equal(before.content, after.content) {
			paths = append(paths, before.path+": "+cmp.Diff(before.content, after.content))
		}
	}
	return paths
}

// add adds a value to the content of the object that has it.
func (s loaderSnapshot) add(content map[string]string, path string, v reflect.Value) {
	switch v.Kind() {
	case reflect.Invalid:
	case reflect.Interface:
		s.add(content, path, v.Elem())
	case reflect.Struct:
		for i := range v.NumField() {
			name := v.Type().Field(i).Name
			if of := v.Type().String(); !notDeclared.MatchString(of) && !notDeclared.MatchString(of+"."+name) {
				s.add(content, path+"."+name, v.Field(i))
			}
		}
	case reflect.Slice, reflect.Array:
		for i := range v.Len() {
			s.add(content, fmt.Sprintf("%s[%d]", path, i), v.Index(i))
		}
	case reflect.Map:
		for key, value := range v.Seq2() {
			name := map[string]string{}
			s.add(name, "", key)
			s.add(content, fmt.Sprintf("%s%v", path, name), value)
		}
	case reflect.Pointer:
		content[path] = fmt.Sprintf("%#x", v.Pointer())
		s.addObject(path, v)
	default:
		content[path] = fmt.Sprint(v)
	}
}

func (s loaderSnapshot) addObject(path string, pointer reflect.Value) {
	id := objectID{pointer.Pointer(), pointer.Type()}
	if _, seen := s[id]; seen || pointer.IsNil() {
		return
	}
	content := map[string]string{}
	s[id] = objectState{pointer, pointer.Type().String() + " at " + path, content}
	if pointer.Type() != reflect.TypeFor[*lua.LTable]() {
		s.add(content, "", pointer.Elem())
		return
	}
	table := (*lua.LTable)(pointer.UnsafePointer()) // its Go fields remember keys that were removed
	s.add(content, "metatable", reflect.ValueOf(table.Metatable))
	table.ForEach(func(key, value lua.LValue) { s.add(content, "."+key.String(), reflect.ValueOf(value)) })
}
