package settings

import (
	"maps"
	"slices"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/undo"
	"luavs/luaapi/lua/vm"
)

// This file lists the files with passwords, tokens, keys and certificates that a policy declares.
//
// These files are not saved with a policy, so they can break between two loads of the same text. A broken one is
// normally an error of the policy, which protects a running director from a bad change. A starting director has nothing
// to protect, so it excuses the error: the policy runs, and only what needs the file fails until the file is repaired.

// A CredentialFile is a file with credentials.
type CredentialFile struct {
	Path string

	// IsSecret is false for a file that anybody may read, such as the certificate of a CA.
	IsSecret bool
}

// A Credentials has the credential files of one version of a policy. The VM lock guards it while the policy loads, and it
// does not change afterwards.
type Credentials struct {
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

// CredentialsExcusingAll returns a list for a policy that must load whatever the state of its credential files.
func CredentialsExcusingAll() *Credentials { return newCredentials(func(string) bool { return true }) }

// CredentialsSucceeding returns a list for the successor of a version, which may be nil. It excuses only the files that
// this version already runs without, so that they do not block other changes.
func CredentialsSucceeding(active *Credentials) *Credentials {
	excused := map[string]bool{}
	if active != nil {
		for key, n := range active.needs {
			excused[key] = n.isExcused
		}
	}
	return newCredentials(func(key string) bool { return excused[key] })
}

func newCredentials(excuses func(string) bool) *Credentials {
	return &Credentials{excuses: excuses, files: map[string]bool{}, needs: map[string]need{}}
}

const credentialsSlot vm.Slot[Credentials] = "luavs.credentials"

// Bind makes l record the declarations of a Lua state. Without a list, nothing is recorded or excused.
func (l *Credentials) Bind(L *lua.LState, log *undo.Log) {
	l.undo = log
	credentialsSlot.Set(L, l)
}

// listOf returns the list of the policy that a Lua state is loading, or nil.
func listOf(L *lua.LState) *Credentials { return credentialsSlot.Get(L) }

// UnbindCredentials ends the recording for a Lua state, because its policy has loaded.
func UnbindCredentials(L *lua.LState) { credentialsSlot.Clear(L) }

// NoteCredential records that a declaration names a file.
func NoteCredential(L *lua.LState, f CredentialFile) {
	l := listOf(L)
	if l == nil {
		return
	}
	undo.SaveEntry(l.undo, l.files, f.Path)
	l.files[f.Path] = l.files[f.Path] || f.IsSecret
}

// RequireCredential records that a declaration needs the files that key names. It returns the error of verify, unless
// the list excuses that. [Credentials.Problems] calls verify again later, from another goroutine.
func RequireCredential(L *lua.LState, key string, verify func() error) (isExcused bool, err error) {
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

// ExcusesCredential reports whether the policy that is loading may do without the files that key names.
func ExcusesCredential(L *lua.LState, key string) bool {
	l := listOf(L)
	return l != nil && l.excuses(key)
}

// Files returns the files that the policy names, sorted by path.
func (l *Credentials) Files() (all []CredentialFile) {
	for _, path := range slices.Sorted(maps.Keys(l.files)) {
		all = append(all, CredentialFile{Path: path, IsSecret: l.files[path]})
	}
	return all
}

// Problems reads the required files, and returns why some cannot be used now.
func (l *Credentials) Problems() (all []error) {
	for _, key := range slices.Sorted(maps.Keys(l.needs)) {
		if err := l.needs[key].verify(); err != nil {
			all = append(all, err)
		}
	}
	return all
}
