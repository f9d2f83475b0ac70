package simulate

import (
	"bytes"
	"maps"
	"slices"
	"sync"

	"luavs/internal/files/regularfile"
	"luavs/luaapi/lua/compile"
)

// policyFiles implements [reload.SimulatedFiles] for one director. The zero value has no files.
type policyFiles struct {
	// The maps are replaced at each change, so that a reader can keep them.
	mu    sync.Mutex
	texts map[string][]byte // of the policies, by path
	data  map[string][]byte // overrides files in their directories, by name; nil for a deleted file
}

func readText(path string) ([]byte, error) { return regularfile.Read(path, compile.MaxSize) }

func (f *policyFiles) Policies() map[string][]byte {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.texts
}

func (f *policyFiles) Override(name string) (text []byte, isOverridden bool) {
	text, isOverridden = f.overrides()[name]
	return text, isOverridden
}

func (f *policyFiles) overrides() map[string][]byte {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.data
}

// savePolicy writes a policy file. The same text gets another line end, so that the daemon always finds an edit. It would
// postpone the reload of an unchanged policy until that is idle, which tests nothing.
func (f *policyFiles) savePolicy(path string, text []byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if bytes.Equal(text, f.texts[path]) {
		text = slices.Concat(text, []byte("\n"))
	}
	f.texts = withFile(f.texts, path, text)
}

func (f *policyFiles) saveData(name string, text []byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.data = withFile(f.data, name, text)
}

func withFile(files map[string][]byte, name string, text []byte) map[string][]byte {
	next := map[string][]byte{}
	maps.Copy(next, files)
	next[name] = text
	return next
}
