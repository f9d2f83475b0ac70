package host_test

import (
	"testing"

	"luavs/luaapi/bind/host"
)

func TestPermissionsTakeAbsolutePaths(t *testing.T) {
	var p host.Permissions
	if p.AddFolder("etc") == nil || p.Programs.AddFolder("bin") == nil || p.Programs.Allowed || len(p.Folders) > 0 {
		t.Errorf("a relative path: %+v", p)
	}
	if err := p.AddFolder("/etc/luavs/"); err != nil {
		t.Error(err)
	}
	for path, want := range map[string]string{"/etc/luavs/a/b": "a/b", "/etc/luavs/a/../c": "c", "/etc/luavs": ".", "/etc/luavsx": "", "/etc/luavs/../passwd": "", "etc/luavs/a": ""} {
		if f, err := p.File(path); f.Name != want || (want == "") != (err != nil) {
			t.Errorf("%s: %+v, %v", path, f, err)
		}
	}
}
