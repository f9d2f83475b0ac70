// Package fieldtest runs table tests of the functions that read [args.Fields].
package fieldtest

import (
	"fmt"
	"strings"
	"testing"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/args"
)

// Parse returns the table with some fields, such as `port = 80, tls = true`, in a Lua state of its own.
func Parse(t *testing.T, fields string) *args.Fields {
	t.Helper()
	L := lua.NewState(lua.Options{SkipOpenLibs: true})
	t.Cleanup(L.Close)
	if err := L.DoString("return {" + fields + "}"); err != nil {
		t.Fatalf("%s: %v", fields, err)
	}
	return args.Table(L, L.CheckTable(1), "test")
}

// WantValues wants the fields in each key to be valid, and the result of read to print as the key's value.
func WantValues[T any](t *testing.T, read func(*args.Fields) T, rows map[string]string) {
	t.Helper()
	for fields, want := range rows {
		f := Parse(t, fields)
		got := fmt.Sprint(read(f))
		mistakes := args.Join(f.Done())
		if got != want || mistakes != "" {
			t.Errorf("{ %s }: got %s and the errors %q, want %s and none", fields, got, mistakes, want)
		}
	}
}

// WantMistakes wants the fields in each key to have exactly one error, which contains the key's value.
// An empty value stands for no error.
func WantMistakes[T any](t *testing.T, read func(*args.Fields) T, rows map[string]string) {
	t.Helper()
	for fields, want := range rows {
		wantCount := 1
		if want == "" {
			wantCount = 0
		}
		f := Parse(t, fields)
		read(f)
		got := f.Done()
		if len(got) != wantCount || !strings.Contains(args.Join(got), want) {
			t.Errorf("{ %.200s }: got the errors %q, want %d with %q", fields, args.Join(got), wantCount, want)
		}
	}
}
