package simulate

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/cmd/luavs/simulate/faults"
	"luavs/engine/store"
	"luavs/internal/files/regularfile"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/modules/stdlib"
)

// A test sets up the data that a policy reads: its files, its stored values, and the documents of data.follow.

// setFile implements t:file(PATH, TEXT or nil).
func setFile(L *lua.LState, t *test) int {
	const what = "t:file"
	name := filepath.Clean(object.ArgText(L, 2, what))
	t.start()
	var text []byte // nil deletes the file
	if L.Get(3) == lua.LNil {
		t.add("test: %s is deleted", name)
	} else {
		text = []byte(object.ArgText(L, 3, what))
		t.add("test: %s is written", name)
	}
	if filepath.IsAbs(name) {
		t.recorder.note(faults.File, name, L.Get(3))
		return raise(L, what, replaceFile(t.root+name, text))
	}
	return t.do(L, what, func() (err error) {
		for _, d := range t.directors {
			err = cmp.Or(err, d.replaceData(name, text))
		}
		return err
	})
}

func replaceFile(path string, text []byte) error {
	if text == nil {
		err := os.Remove(path)
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	if err := os.WriteFile(path, text, 0o600); err != nil {
		return err
	}
	return os.Chtimes(path, time.Now(), time.Now())
}

// replaceData overrides a file in the directory of the policies, and reloads those that have read it.
func (d *director) replaceData(name string, text []byte) error {
	d.files.saveData(name, text)
	if readers := d.readersOf(name); len(readers) > 0 {
		return d.applyFiles(readers...)
	}
	return nil
}

// readersOf returns the paths of the policies that read a file in their directory when they were loaded.
func (d *director) readersOf(name string) (readers []string) {
	for path, p := range d.policies() {
		file := filepath.Join(filepath.Dir(path), name)
		if slices.ContainsFunc(p.Files(), func(f regularfile.FolderFile) bool { return f.Path() == file }) {
			readers = append(readers, path)
		}
	}
	slices.Sort(readers)
	return readers
}

// noteUnusedData fails a test that has written a data file that no policy reads, which is usually a typo.
func (t *test) noteUnusedData() {
	for name, text := range t.directors[0].files.overrides() {
		isRead := slices.ContainsFunc(t.directors, func(d *director) bool { return len(d.readersOf(name)) > 0 })
		if text != nil && !isRead {
			t.fault("t:file: no policy loads " + name + "; use the name that it passes to data.load, or an absolute path")
		}
	}
}

// A storeWrite is a call of t:store.
type storeWrite struct {
	policy, name string
	json         []byte // nil deletes the value
}

// setStored implements t:store(NAME, VALUE or nil).
func setStored(L *lua.LState, t *test) int {
	const what = "t:store"
	if t.only != nil && t.policy == "" {
		return raise(L, what, errNoPolicy)
	}
	write := storeWrite{name: object.ArgText(L, 2, what)}
	if L.Get(3) != lua.LNil {
		text, err := stdlib.EncodeJSON(L, L.Get(3))
		raise(L, what, err)
		write.json = []byte(text)
	}
	t.unowned = append(t.unowned, write)
	if t.policy == "" {
		return 0
	}
	return raise(L, what, t.passOnStored())
}

// readStored implements t:stored(NAME).
func readStored(L *lua.LState, t *test) int {
	const what = "t:stored"
	p := t.lb().process.Load()
	if p == nil {
		return raise(L, what, errNoPolicy)
	}
	text, found := p.store.Values(t.policy).Get(object.ArgText(L, 2, what))
	if !found {
		L.Push(lua.LNil)
		return 1
	}
	value, err := stdlib.DecodeJSON(L, text)
	raise(L, what, err)
	L.Push(value)
	return 1
}

// passOnStored gives the pending writes to the store of the current policy.
func (t *test) passOnStored() (err error) {
	for _, d := range t.reached() {
		for _, write := range t.unowned {
			write.policy = t.policy
			d.unstored = append(d.unstored, write)
		}
		if p := d.running(); p != nil {
			err = cmp.Or(err, d.flushStore(p.store))
		}
	}
	t.unowned = nil
	return err
}

// flushStore applies the writes that have waited for a daemon.
func (d *director) flushStore(to *store.Store) error {
	writes := d.unstored
	d.unstored = nil
	for _, write := range writes {
		values := to.Values(write.policy)
		if write.json == nil {
			values.Delete(write.name)
		} else if err := values.Set(write.name, write.json, time.Time{}); err != nil {
			return err
		}
	}
	return nil
}

// setFollowed implements t:follow(NAME, VALUE).
func setFollowed(L *lua.LState, t *test) int {
	const what = "t:follow"
	name := object.ArgText(L, 2, what)
	text, err := stdlib.EncodeJSON(L, L.Get(3))
	raise(L, what, err)
	t.recorder.note(faults.Followed, name, L.Get(3))
	return t.do(L, what, func() (err error) {
		t.add("test: data.follow %q gets a value", name)
		for _, d := range t.directors {
			d.documents = append(d.documents, document{t.policy, name, []byte(text)})
			if !d.lacksPower.Load() {
				err = cmp.Or(err, d.deliverDocuments())
			}
		}
		return err
	})
}

// A document is a call of t:follow.
type document struct {
	policy, name string
	json         []byte
}

// deliverDocuments passes the waiting documents to their policies, and reloads those that have accepted a new one.
func (d *director) deliverDocuments() error {
	documents := d.documents
	d.documents = nil
	for _, doc := range documents {
		p := d.policies()[doc.policy]
		if p == nil || !p.SimulateValue(doc.name, doc.json) {
			return fmt.Errorf("the most recently loaded policy has no data.follow %q", doc.name)
		}
		if err := d.applyFiles(doc.policy); err != nil {
			return err
		}
	}
	return nil
}

// noteAwaitedData records the policies whose data.follow never got a value.
func (d *director) noteAwaitedData() {
	policies := d.policies()
	for _, path := range slices.Sorted(maps.Keys(policies)) {
		followed := policies[path].Followed()
		if !followed.Pending() {
			continue
		}
		d.gap("a data.follow of %s got no value, so its function was not evaluated; use t:follow", path)
		for _, name := range slices.Sorted(maps.Keys(followed)) {
			if followed[name].JSON == nil {
				d.observer.noteMissing(faults.Mock{Kind: faults.Followed, Name: name, Value: `{ item = { field = "..." } }`})
			}
		}
	}
}
