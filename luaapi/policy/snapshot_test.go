package policy

import (
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"strings"

	"github.com/google/go-cmp/cmp"
	lua "github.com/yuin/gopher-lua"
)

// A loaderSnapshot records the content of all Go and Lua objects that are reachable from the loader of a policy.
// TestWhatAGlobalDeclaresIsRolledBack compares two snapshots to prove that a rollback has undone every declaration.
//
// The objects are found by reflection, so state that is added to the loader later is covered without a change here.
// Only the variables of Go closures are invisible.
type loaderSnapshot map[objectID]objectState

// An objectID identifies the target of a pointer. The address alone would not, because a struct shares it with its
// first field.
type objectID struct {
	address     uintptr
	pointerType reflect.Type
}

// An objectState is the content of one object at the time of a snapshot.
type objectState struct {
	// pointer keeps the object alive, so that no other object gets its address before the next snapshot.
	pointer reflect.Value

	// description tells the reader of a test failure what the object is, and how it was reached.
	description string

	content objectContent
}

// objectContent maps the path of each field, item or key in an object to its printed value. Other objects appear as
// their addresses.
type objectContent map[string]string

// ignoredBySnapshot matches the types and fields that a rollback need not restore.
var ignoredBySnapshot = regexp.MustCompile(`^(` + strings.Join([]string{
	// The undo log is the mechanism of the rollback.
	`undo\.Log`,

	// These change whenever Lua code runs.
	`lua\.(LState|registry|FunctionProto)`,
	`compile\.Chunk`,
	`vm\.VM\.(cpu|idle|memory|reading|tasks)`,

	// A class creates its metatable when it is first used.
	`object\.Class\[.*`,

	// A value stays marked as used. Otherwise a rollback would make the main file fail for not using that value.
	`policy\.useMark`,

	// A file that was read stays watched, because an edit of it may repair the code that was rolled back.
	`regularfile\.Folder`,

	// A required file stays known, because a variable may still hold one of its functions.
	`policy\.moduleLoader\.userFiles`,
}, "|") + `)$`)

// takeSnapshot records the loader, and the globals and the registry of its Lua VM.
func takeSnapshot(ld *loader) loaderSnapshot {
	luaRoots := ld.rt.VM.State().G
	snapshot := loaderSnapshot{}
	snapshot.addObject("loader", reflect.ValueOf(ld))
	snapshot.addObject("_G", reflect.ValueOf(luaRoots.Global))
	snapshot.addObject("registry", reflect.ValueOf(luaRoots.Registry))
	return snapshot
}

// changes describes each object whose content differs in a later snapshot. An object that appears or disappears shows
// as a change of the object that points to it.
func (s loaderSnapshot) changes(later loaderSnapshot) []string {
	var changes []string
	for id, before := range s {
		after, isReachable := later[id]
		if isReachable && !maps.Equal(before.content, after.content) {
			changes = append(changes, before.description+": "+cmp.Diff(before.content, after.content))
		}
	}
	return changes
}

// addObject records the target of a pointer and everything that is reachable from it, unless it is already recorded.
func (s loaderSnapshot) addObject(path string, pointer reflect.Value) {
	id := objectID{address: pointer.Pointer(), pointerType: pointer.Type()}
	_, isRecorded := s[id]
	if isRecorded || pointer.IsNil() {
		return
	}
	content := objectContent{}
	s[id] = objectState{pointer: pointer, description: pointer.Type().String() + " at " + path, content: content}

	if pointer.Type() != reflect.TypeFor[*lua.LTable]() {
		s.addValue(content, "", pointer.Elem())
		return
	}

	// A Lua table is read as Lua sees it, because its Go fields still mention keys that were removed. The conversion
	// is unsafe because reflection refuses Interface for a value from an unexported field.
	table := (*lua.LTable)(pointer.UnsafePointer())
	s.addValue(content, "metatable", reflect.ValueOf(table.Metatable))
	table.ForEach(func(key, value lua.LValue) {
		s.addValue(content, "."+key.String(), reflect.ValueOf(value))
	})
}

// addValue records a value under a path in the content of the object that contains it.
func (s loaderSnapshot) addValue(content objectContent, path string, v reflect.Value) {
	switch v.Kind() {
	case reflect.Invalid:
		// A nil interface has no content.
	case reflect.Interface:
		s.addValue(content, path, v.Elem())
	case reflect.Struct:
		s.addFields(content, path, v)
	case reflect.Slice, reflect.Array:
		for i := range v.Len() {
			s.addValue(content, fmt.Sprintf("%s[%d]", path, i), v.Index(i))
		}
	case reflect.Map:
		for key, value := range v.Seq2() {
			// A key may be a struct or a pointer, so it is flattened like any other value.
			flatKey := objectContent{}
			s.addValue(flatKey, "", key)
			s.addValue(content, fmt.Sprintf("%s%v", path, flatKey), value)
		}
	case reflect.Pointer:
		content[path] = fmt.Sprintf("%#x", v.Pointer())
		s.addObject(path, v)
	default:
		content[path] = fmt.Sprint(v)
	}
}

// addFields records the fields of a struct, except those that ignoredBySnapshot matches.
func (s loaderSnapshot) addFields(content objectContent, path string, v reflect.Value) {
	typeName := v.Type().String()
	if ignoredBySnapshot.MatchString(typeName) {
		return
	}
	for i := range v.NumField() {
		fieldName := v.Type().Field(i).Name
		if !ignoredBySnapshot.MatchString(typeName + "." + fieldName) {
			s.addValue(content, path+"."+fieldName, v.Field(i))
		}
	}
}
