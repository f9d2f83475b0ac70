package store

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"luavs/engine/model"
	"luavs/ipvs"
)

var createMissing = flag.Bool("write", false, "create the missing state.db files in testdata")

// A fixture is a directory of testdata. It has a state.db that some version of LuaVS wrote, and JSON files with what
// that state.db holds. A fixture must never change. For a new field, add a directory with the JSON files, and run these
// tests with -write to create its state.db.
type fixture struct {
	dir      string
	services map[ipvs.ServiceKey]*model.SavedService
	versions map[string]Version

	// The key of a value is its policy and its name, joined by keySeparator.
	values map[string]value
}

func readFixtures(t *testing.T) (all []fixture) {
	t.Helper()
	dirs, err := filepath.Glob("testdata/v*")
	must(t, err)
	if len(dirs) == 0 {
		t.Fatal("testdata has no fixtures")
	}

	for _, dir := range dirs {
		f := fixture{dir: dir, versions: map[string]Version{}}
		decodeStrictly(t, filepath.Join(dir, "services.json"), &f.services)
		decodeStrictly(t, filepath.Join(dir, "values.json"), &f.values)

		// The first release did not save the versions of policies.
		if dir != "testdata/v0.1" {
			decodeStrictly(t, filepath.Join(dir, "versions.json"), &f.versions)
		}
		all = append(all, f)
	}
	return all
}

// retired matches what is dropped on purpose: two flags without an effect, and the drain of an [oldAdminState] that is failing.
var retired = regexp.MustCompile(`,\s*("(taken_by_policy|standby_failed)": [^,]+|"mark": \{[^}]*"failing": true[^}]*\})`)

// ignoreDerived ignores the commands and owners that a fixture lacks. The tests of the migration cover those.
var ignoreDerived = cmp.FilterPath(func(path cmp.Path) bool {
	field, isField := path.Last().(cmp.StructField)
	inFixture, _ := path.Last().Values()
	return isField && (field.Name() == "Commands" || field.Name() == "Owner") && inFixture.IsZero()
}, cmp.Ignore())

// decodeStrictly decodes a JSON file, and ends the test if one of its keys no longer belongs to a field.
func decodeStrictly(t *testing.T, path string, into any) {
	t.Helper()
	text, err := os.ReadFile(path)
	must(t, err)

	decoder := json.NewDecoder(bytes.NewReader(retired.ReplaceAll(text, nil)))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(into); err != nil {
		t.Fatalf("%s: %v; names in saved files must never change", path, err)
	}
}

func TestTheFilesOfEarlierVersionsAreReadWhole(t *testing.T) {
	for _, f := range readFixtures(t) {
		t.Run(filepath.Base(f.dir), func(t *testing.T) {
			if *createMissing {
				f.createStateFile(t)
			}
			dir := t.TempDir()
			must(t, os.CopyFS(dir, os.DirFS(f.dir)))

			s := open(t, dir)

			if diff := cmp.Diff(f.services, s.Recall(), equalAddrs, ignoreDerived); diff != "" {
				t.Errorf("services (-want +got):\n%s", diff)
			}
			if diff := cmp.Diff(f.values, allValues(s.Store)); diff != "" {
				t.Errorf("values (-want +got):\n%s", diff)
			}
			if diff := cmp.Diff(f.versions, s.RecallVersions()); diff != "" {
				t.Errorf("versions (-want +got):\n%s", diff)
			}
		})
	}
}

// allValues returns the values of all policies, with the same keys as in a fixture.
func allValues(s *Store) map[string]value {
	all := map[string]value{}
	for policy, values := range s.values {
		for name, v := range values.all {
			all[policy+keySeparator+name] = v
		}
	}
	return all
}

// createStateFile creates the fixture's state.db from its JSON files, unless it exists.
func (f fixture) createStateFile(t *testing.T) {
	if _, err := os.Stat(filepath.Join(f.dir, fileName)); err == nil {
		return
	}

	dir := t.TempDir()
	s := open(t, dir)
	for key, service := range f.services {
		s.Save(key, service)
	}
	for key, v := range f.values {
		policy, name, _ := strings.Cut(key, keySeparator)
		must(t, s.Values(policy).Set(name, v.JSON, v.Expires))
	}
	for policy, v := range f.versions {
		must(t, s.SaveVersion(policy, &v))
	}
	s.stop()

	// The fixture also needs the file "key", with which the versions are encrypted.
	for _, name := range []string{fileName, "key"} {
		data, err := os.ReadFile(filepath.Join(dir, name))
		must(t, err)
		must(t, os.WriteFile(filepath.Join(f.dir, name), data, 0o644))
	}
}

// If no fixture had a field, no test would notice a change of its name in JSON.
func TestEachSavedFieldIsInAFixture(t *testing.T) {
	isUsed := map[string]bool{}
	for _, f := range readFixtures(t) {
		for _, service := range f.services {
			recordFields(reflect.ValueOf(service), isUsed)
		}
		for _, v := range f.values {
			recordFields(reflect.ValueOf(v), isUsed)
		}
		for _, v := range f.versions {
			recordFields(reflect.ValueOf(v), isUsed)
		}
	}

	for field, used := range isUsed {
		if !used {
			t.Errorf("%s is in no directory of testdata: add one with that field", field)
		}
	}

	// This guards against a recordFields that overlooks nested structs.
	const minFields = 40
	if len(isUsed) < minFields {
		t.Errorf("found %d fields, want at least %d", len(isUsed), minFields)
	}
}

// recordFields adds the saved fields of v and of everything in it to isUsed. A field counts as used once it has had a
// value other than zero.
func recordFields(v reflect.Value, isUsed map[string]bool) {
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() {
			recordFields(v.Elem(), isUsed)
		}
	case reflect.Slice:
		for i := range v.Len() {
			recordFields(v.Index(i), isUsed)
		}
	case reflect.Struct:
		switch v.Interface().(type) {
		case time.Time, netip.AddrPort:
			return // These structs are saved as strings.
		}
		for field, fieldValue := range v.Fields() {
			if field.Tag.Get("json") == "-" {
				continue
			}
			name := fmt.Sprintf("%v.%s", v.Type(), field.Name)
			isUsed[name] = isUsed[name] || !fieldValue.IsZero()
			recordFields(fieldValue, isUsed)
		}
	}
}
