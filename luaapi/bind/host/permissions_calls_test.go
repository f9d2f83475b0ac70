package host

import (
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"

	"luavs/luaapi/lua/compile"
)

func TestEachPermissionAllowsOnlyItsOwnFunctions(t *testing.T) {
	functions := strings.Fields("exec.run exec.start exec.shell file.read env.get json.encode")
	tests := []struct {
		allow Permissions
		want  string
	}{
		{Permissions{}, "json.encode"},
		{Permissions{Programs: asNobody}, "exec.run exec.start exec.shell json.encode"},
		{Permissions{Folders: []string{"/srv"}}, "file.read json.encode"},
		{Permissions{Env: []string{"SITE"}}, "env.get json.encode"},
		{Permissions{AnyEnv: true}, "env.get json.encode"},
	}
	for _, test := range tests {
		allowed := slices.DeleteFunc(slices.Clone(functions), func(name string) bool {
			module, function, _ := strings.Cut(name, ".")
			return test.allow.Forbids(module, function) != nil
		})
		if got := strings.Join(allowed, " "); got != test.want {
			t.Errorf("%+v allows %s, want %s", test.allow, got, test.want)
		}
	}
}

func TestACallIsForbiddenOnlyIfItCanNeverWork(t *testing.T) {
	inside, outside := t.TempDir(), t.TempDir()
	for _, dir := range []string{inside, outside} {
		if err := os.WriteFile(dir+"/tool", nil, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	allow := Permissions{Programs: asNobody, Folders: []string{inside}, Env: []string{"SITE"}}
	allow.Programs.Folders = []string{inside}
	ownPath := map[string]string{"env": ""}
	tests := []struct {
		module, function, argument string
		options                    map[string]string
		isForbidden                bool
	}{
		{"exec", "run", inside + "/tool", nil, false},
		{"exec", "run", inside + "/tool", map[string]string{"user": "root"}, true},
		{"exec", "start", outside + "/tool", ownPath, true},
		{"exec", "run", "sh", ownPath, false},
		{"exec", "shell", "true", nil, true},
		{"file", "read", inside + "/tool", nil, false},
		{"file", "read", outside + "/tool", nil, true},
		{"file", "read", "", nil, false},
		{"env", "get", "SITE", nil, false},
		{"env", "get", "HOME", nil, true},
		{"env", "get", "", nil, false},
	}
	for _, test := range tests {
		call := compile.ModuleCall{Text: test.argument, Options: test.options}
		err := allow.ForbidsCall(test.module, test.function, call)
		if (err != nil) != test.isForbidden {
			t.Errorf("%+v: got %v", test, err)
		}
	}
}

func TestParseNetwork(t *testing.T) {
	for text, want := range map[string]netip.Prefix{
		"10.0.0.1":        netip.MustParsePrefix("10.0.0.1/32"),
		"fd00::1/64":      netip.MustParsePrefix("fd00::1/64"),
		"fe80::1%eth0":    {},
		"::ffff:10.0.0.1": {},
		"web":             {},
	} {
		got, err := ParseNetwork(text)
		if got != want || (err == nil) != want.IsValid() {
			t.Errorf("%s: got %v, %v; want %v", text, got, err, want)
		}
	}
}
