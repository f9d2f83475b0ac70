package callback

import (
	"testing"

	lua "github.com/yuin/gopher-lua"
)

// fingerprintOf runs a script in a new Lua state, and returns the fingerprint of its result.
func fingerprintOf(t *testing.T, script string) string {
	t.Helper()
	L := lua.NewState(lua.Options{SkipOpenLibs: true})
	defer L.Close()
	if err := L.DoString(script); err != nil {
		t.Fatal(err)
	}
	return NewHasher(nil, nil).Of(L.Get(-1))
}

func TestWhatDoesNotChangeAFingerprint(t *testing.T) {
	tests := []struct{ name, before, after string }{
		{"comments and layout", "return function() return 1 end", "-- One.\nreturn function()\n  return 1\nend"},
		{"names of locals", "return function(a) return a end", "return function(b) return b end"},
		{"an unused global", "x = 1 return function() end", "x = 2 return function() end"},
		{"the order of fields", "return { a = 1, b = 2 }", "return { b = 2, a = 1 }"},
		{"the same cycle", "local t = {} t.self = t return t", "local u = {} u.self = u return u"},
	}
	for _, test := range tests {
		if fingerprintOf(t, test.before) != fingerprintOf(t, test.after) {
			t.Errorf("%s: got different fingerprints, want the same", test.name)
		}
	}
}

func TestWhatChangesAFingerprint(t *testing.T) {
	tests := []struct{ name, before, after string }{
		{"a constant", "return function() return 1 end", "return function() return 2 end"},
		{"an operator", "return function(a) return a + 1 end", "return function(a) return a - 1 end"},
		{"an upvalue", "local x = 1 return function() return x end", "local x = 2 return function() return x end"},
		{"a global", "x = 1 return function() return x end", "x = 2 return function() return x end"},
		{
			"a global of an inner function",
			"x = 1 return function() return function() return x end end",
			"x = 2 return function() return function() return x end end",
		},
		{"the type of a value", "return { 1 }", "return { '1' }"},
		{"where one string ends", "return { 'ab', 'c' }", "return { 'a', 'bc' }"},
		{"the target of a cycle", "local t = { {} } t[1].up = t return t", "local t = { {} } t[1].up = t[1] return t"},
	}
	for _, test := range tests {
		if fingerprintOf(t, test.before) == fingerprintOf(t, test.after) {
			t.Errorf("%s: got the same fingerprint, want different ones", test.name)
		}
	}
}
