package reload

import (
	"errors"
	"testing"

	"luavs/engine"
	"luavs/engine/vrrp"
)

func TestAVirtualAddressHasOneFile(t *testing.T) {
	with := func(file string) engine.Config {
		return engine.Config{Name: file, VIPs: []vrrp.Spec{{Name: "web", Policy: file}}}
	}
	type files = map[string]engine.Config
	for name, tt := range map[string]struct {
		next    files
		invalid map[string]error
		applied int
	}{
		"it moves":                          {files{"a": {Name: "a"}, "b": with("b")}, map[string]error{}, 2},
		"it is removed":                     {files{"a": {}}, map[string]error{}, 1},
		"it is copied":                      {files{"b": with("b")}, map[string]error{}, 0},
		"it moves to a file with a mistake": {files{"a": {Name: "a"}}, map[string]error{"b": errors.New("wrong")}, 0},
		"it stays beside such a file":       {files{"a": with("a")}, map[string]error{"b": errors.New("wrong")}, 1},
	} {
		c := changePlan{active: files{"a": with("a")}, next: tt.next, invalid: tt.invalid, blocked: map[string]error{}}
		c.resolve()
		if len(c.next) != tt.applied {
			t.Errorf("%s: %d files are applied, want %d: %v %v", name, len(c.next), tt.applied, c.invalid, c.blocked)
		}
	}
}
