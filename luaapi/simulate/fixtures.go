package simulate

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/config"
	"luavs/internal/files/regularfile"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/modules/stdlib"
	"luavs/luaapi/simulate/faults"
)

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
	return t.do(L, what, func() error { return t.replaceData(name, text) })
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
func (d *daemon) replaceData(name string, text []byte) error {
	d.data[name] = text
	readers := d.readersOf(name)
	if len(readers) == 0 {
		return nil
	}
	if filepath.Ext(name) == ".lua" {
		return d.load(readers...)
	}
	d.remarkOnBlankList(name, text)
	return d.loadAs(config.EmptiedByData, readers...)
}

// readersOf returns the paths of the policies that read a file in their directory when they were loaded.
func (d *daemon) readersOf(name string) (readers []string) {
	for path, p := range d.policies {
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
	for name, text := range t.data {
		if text != nil && len(t.readersOf(name)) == 0 {
			t.fault("t:file: no policy loads " + name + "; use the name that it passes to data.load, or an absolute path")
		}
	}
}

// A storeWrite is a call of t:store.
type storeWrite struct {
	name string
	json []byte // nil deletes the value
}

// setStored implements t:store(NAME, VALUE or nil).
func setStored(L *lua.LState, t *test) int {
	const what = "t:store"
	write := storeWrite{name: object.ArgText(L, 2, what)}
	if L.Get(3) != lua.LNil {
		text, err := stdlib.EncodeJSON(L, L.Get(3))
		raise(L, what, err)
		write.json = []byte(text)
	}
	t.unstored = append(t.unstored, write)
	if t.policy == "" {
		return 0
	}
	return raise(L, what, t.flushStore())
}

// readStored implements t:stored(NAME).
func readStored(L *lua.LState, t *test) int {
	const what = "t:stored"
	if t.policy == "" {
		return raise(L, what, errNoPolicy)
	}
	text, found := t.options.Store.Values(t.policy).Get(object.ArgText(L, 2, what))
	if !found {
		L.Push(lua.LNil)
		return 1
	}
	value, err := stdlib.DecodeJSON(L, text)
	raise(L, what, err)
	L.Push(value)
	return 1
}

// flushStore applies the pending writes to the store of the current policy.
func (t *test) flushStore() error {
	values, writes := t.options.Store.Values(t.policy), t.unstored
	t.unstored = nil
	for _, write := range writes {
		if write.json == nil {
			values.Delete(write.name)
		} else if err := values.Set(write.name, write.json, time.Time{}); err != nil {
			return err
		}
	}
	return nil
}
