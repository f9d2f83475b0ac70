package state

import (
	"encoding/json"
	"flag"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"luavs/engine"
	"luavs/ipvs"
)

var write = flag.Bool("write", false, "create the missing state.db files in testdata")

// oldFile is a directory of testdata: a state.db that a version of LuaVS wrote, and its content. It
// never changes. For new fields, add another directory, and run this test with -write to create its
// state.db.
type oldFile struct {
	dir      string
	services map[ipvs.ServiceKey]*engine.Kept
	values   map[string]value // by POLICY NUL NAME
	versions map[string]Version
}

func oldFiles(t *testing.T) (all []oldFile) {
	t.Helper()
	dirs, err := filepath.Glob("testdata/v*")
	if err != nil || len(dirs) == 0 {
		t.Fatalf("no files of earlier versions: %v", err)
	}
	for _, dir := range dirs {
		e := oldFile{dir: dir}
		readStrict(t, filepath.Join(dir, "services.json"), &e.services)
		readStrict(t, filepath.Join(dir, "values.json"), &e.values)
		e.versions = map[string]Version{}
		if dir != "testdata/v0.1" { // it has no versions
			readStrict(t, filepath.Join(dir, "versions.json"), &e.versions)
		}
		all = append(all, e)
	}
	return all
}

// readStrict decodes a JSON file. Each of its names must still be a field.
func readStrict(t *testing.T, path string, into any) {
	t.Helper()
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	d := json.NewDecoder(f)
	d.DisallowUnknownFields()
	if err := d.Decode(into); err != nil {
		t.Fatalf("%s: %v; names in saved files must never change", path, err)
	}
}

func TestOldFiles(t *testing.T) {
	for _, e := range oldFiles(t) {
		t.Run(filepath.Base(e.dir), func(t *testing.T) {
			if *write {
				e.write(t)
			}
			dir := t.TempDir()
			if err := os.CopyFS(dir, os.DirFS(e.dir)); err != nil {
				t.Fatal(err)
			}
			s := open(t, dir)
			if diff := cmp.Diff(e.services, s.Recall(), equalAddrs); diff != "" {
				t.Errorf("services (-want +got):\n%s", diff)
			}
			got := map[string]value{}
			for policy, v := range s.Store.values {
				for name, one := range v.all {
					got[policy+"\x00"+name] = one
				}
			}
			if diff := cmp.Diff(e.values, got); diff != "" {
				t.Errorf("values (-want +got):\n%s", diff)
			}
			if diff := cmp.Diff(e.versions, s.RecallVersions()); diff != "" {
				t.Errorf("versions (-want +got):\n%s", diff)
			}
		})
	}
}

// write creates the state.db if it is missing.
func (e oldFile) write(t *testing.T) {
	path := filepath.Join(e.dir, fileName)
	if _, err := os.Stat(path); err == nil {
		return
	}
	dir := t.TempDir()
	s := open(t, dir)
	for key, k := range e.services {
		s.Keep(key, k)
	}
	for place, v := range e.values {
		policy, name, _ := strings.Cut(place, "\x00")
		if err := s.Values(policy).Set(name, v.JSON, v.Expires); err != nil {
			t.Fatal(err)
		}
	}
	for policy, v := range e.versions {
		if err := s.KeepVersion(policy, &v); err != nil {
			t.Fatal(err)
		}
	}
	s.end()
	for _, name := range []string{fileName, "key"} { // versions are sealed with the key
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err == nil {
			err = os.WriteFile(filepath.Join(e.dir, name), text, 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

// TestOldFilesHaveAllFields fails for fields that no old file has: a test would not notice if their
// JSON names changed.
func TestOldFilesHaveAllFields(t *testing.T) {
	set := map[string]bool{}
	for _, e := range oldFiles(t) {
		for _, k := range e.services {
			fields(reflect.ValueOf(k), set)
		}
		for _, v := range e.values {
			fields(reflect.ValueOf(v), set)
		}
		for _, v := range e.versions {
			fields(reflect.ValueOf(v), set)
		}
	}
	for name, ok := range set {
		if !ok {
			t.Errorf("%s is in no directory of testdata: add one with that field", name)
		}
	}
	if len(set) < 40 {
		t.Errorf("%d fields", len(set))
	}
}

// fields records in set all fields in v, and whether any of them has a value.
func fields(v reflect.Value, set map[string]bool) {
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() {
			fields(v.Elem(), set)
		}
	case reflect.Slice:
		for i := range v.Len() {
			fields(v.Index(i), set)
		}
	case reflect.Struct:
		switch v.Interface().(type) {
		case time.Time, netip.AddrPort:
			return
		}
		for i := range v.NumField() {
			if v.Type().Field(i).Tag.Get("json") == "-" {
				continue
			}
			name := fmt.Sprintf("%v.%s", v.Type(), v.Type().Field(i).Name)
			set[name] = set[name] || !v.Field(i).IsZero()
			fields(v.Field(i), set)
		}
	}
}
