// Package credentials lists the files with passwords, tokens, keys and certificates that a policy declares.
//
// These files are not saved with a policy, so they can break between two loads of the same text. A broken one is
// normally an error of the policy, which protects a running director from a bad change. A starting director has nothing
// to protect, so it excuses the error: the policy runs, and only what needs the file fails until the file is repaired.
package credentials

import (
	"maps"
	"slices"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/internal/undo"
	"luavs/luaapi/internal/vmslot"
)

// A File is a file with credentials.
type File struct {
	Path string

	// IsSecret is false for a file that anybody may read, such as the certificate of a CA.
	IsSecret bool
}

// A List has the credential files of one version of a policy. The VM lock guards it while the policy loads, and it
// does not change afterwards.
type List struct {
	excuses func(key string) bool

	// undo lets the rollback of an invalid item of data.follow remove its files.
	undo *undo.Log

	// files says by path whether a file is secret.
	files map[string]bool

	// needs is indexed by the paths of the files that are used together.
	needs map[string]need
}

// A need is a file, or a set of TLS files, that a declaration cannot work without.
type need struct {
	verify    func() error
	isExcused bool
}

// ExcusingAll returns a list for a policy that must load whatever the state of its credential files.
func ExcusingAll() *List { return newList(func(string) bool { return true }) }

// Succeeding returns a list for the successor of a version, which may be nil. It excuses only the files that this
// version already runs without, so that they do not block other changes.
func Succeeding(active *List) *List {
	excused := map[string]bool{}
	if active != nil {
		for key, n := range active.needs {
			excused[key] = n.isExcused
		}
	}
	return newList(func(key string) bool { return excused[key] })
}

func newList(excuses func(string) bool) *List {
	return &List{excuses: excuses, files: map[string]bool{}, needs: map[string]need{}}
}

const registryKey vmslot.Key[List] = "luavs.credentials"

// Bind makes l record the declarations of a Lua state. Without a list, nothing is recorded or excused.
func (l *List) Bind(L *lua.LState, log *undo.Log) {
	l.undo = log
	registryKey.Set(L, l)
}

// listOf returns the list of the policy that a Lua state is loading, or nil.
func listOf(L *lua.LState) *List { return registryKey.Get(L) }

// Unbind ends the recording for a Lua state, because its policy has loaded.
func Unbind(L *lua.LState) { registryKey.Clear(L) }

// Note records that a declaration names a file.
func Note(L *lua.LState, f File) {
	l := listOf(L)
	if l == nil {
		return
	}
	undo.SaveEntry(l.undo, l.files, f.Path)
	l.files[f.Path] = l.files[f.Path] || f.IsSecret
}

// Require records that a declaration needs the files that key names. It returns the error of verify, unless the list
// excuses that. [List.Problems] calls verify again later, from another goroutine.
func Require(L *lua.LState, key string, verify func() error) (isExcused bool, err error) {
	err = verify()
	l := listOf(L)
	if l == nil {
		return false, err
	}
	isExcused = err != nil && l.excuses(key)
	undo.SaveEntry(l.undo, l.needs, key)
	l.needs[key] = need{verify: verify, isExcused: isExcused}
	if isExcused {
		return true, nil
	}
	return false, err
}

// Excuses reports whether the policy that is loading may do without the files that key names.
func Excuses(L *lua.LState, key string) bool {
	l := listOf(L)
	return l != nil && l.excuses(key)
}

// Files returns the files that the policy names, sorted by path.
func (l *List) Files() (all []File) {
	for _, path := range slices.Sorted(maps.Keys(l.files)) {
		all = append(all, File{Path: path, IsSecret: l.files[path]})
	}
	return all
}

// Problems reads the required files, and returns why some cannot be used now.
func (l *List) Problems() (all []error) {
	for _, key := range slices.Sorted(maps.Keys(l.needs)) {
		if err := l.needs[key].verify(); err != nil {
			all = append(all, err)
		}
	}
	return all
}
